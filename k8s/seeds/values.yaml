# What csmr.yaml is rendered with, beside the chart's defaults: kubectl runs no hooks; secrets are made by hand, and are in no file.
membership:
  kind: seeds
manifest:
  withoutHooks: true
tls:
  siloSecret: csmr-silo-tls
access:
  secret: csmr-access
