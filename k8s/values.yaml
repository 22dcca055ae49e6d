# What csmr.yaml is rendered with, beside the chart's defaults: kubectl runs no hooks; secrets are made by hand, and are in no file.
manifest:
  withoutHooks: true
postgres:
  trial:
    existingSecret: csmr-postgres
upkeep: {balance: false, verifyMinutes: 10}
backup: {enabled: false}
tls:
  siloSecret: csmr-silo-tls
access:
  secret: csmr-access
