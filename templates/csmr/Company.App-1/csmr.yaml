apiVersion: csmr/v3
kind: Composition
metadata: {name: composition-name}
services:
  accounts: {machine: account}
  jobs: {machine: queue}
expose: [payments, accounts, jobs]
