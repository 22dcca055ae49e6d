apiVersion: csmr/v3
kind: Composition
metadata: {name: composition-name}
defaults: {group: entities}      # all classes share one log, so an operation over them is one command
services:
  accounts: {machine: account}
  jobs: {machine: queue}
expose: [payments, accounts, jobs]
