apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - csmr.yaml
# Your image: its name with the registry, and its tag.
images:
  - name: csmr-orleans
    newName: csmr-orleans
    newTag: 1.4.0
