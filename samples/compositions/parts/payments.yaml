# Payments are noted and never changed. Included by shop.yaml; good by itself too.
apiVersion: csmr/v3
kind: Composition
metadata: {name: payments, version: 1}
services:
  ledger: {machine: log}
compose:
  payments:
    remove:
      from: ledger
      operations:
        truncate: payments are kept for ever
expose: [payments]
