apiVersion: csmr/v2
kind: Composition
metadata: {name: shop, version: 1}
defaults: {f: 0, durability: memory}
services:
  store: {machine: kv}
  audit: {machine: log}
  locks: {machine: lock}
  jobs: {machine: queue}
  places: {machine: registry}
  plans: {machine: schedule}
compose:
  audited:
    extend: store
    operations:
      put:
        steps:
          - {id: put, call: store.put}
          - {id: entry, call: audit.append, with: {entry: $in.key}}
  api:
    add:
      - {from: audited}
      - {from: audit, only: [retrieve]}
      - {from: locks, except: [list]}
      - {from: jobs}
      - {from: places}
      - {from: plans}
expose: [api]
transactions: true
changes: [store]
