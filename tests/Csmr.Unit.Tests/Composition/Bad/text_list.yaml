# CSMR0103 at 2:1
- apiVersion: csmr/v3
- kind: Composition
