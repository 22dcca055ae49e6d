apiVersion: csmr/v2
kind: Composition
metadata: {name: webshop, version: 12}
nodes: [n1, n2, n3]
services:
  store: {machine: kv}
  more: {machine: kv}
  doors: {machine: lock}
  parcels: {machine: queue}
  history: {machine: log}
  places: {machine: registry}
compose:
  api:
    extend: store
    operations:
      transfer:
        in: {from: string, to: string, amount: {type: long, minimum: 1}}
        steps:
          - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: given, call: more.add, with: {key: $in.to, amount: $in.amount}}
        return: {from: $taken.value, to: $given.value}
      wipe-payer:
        in: {}
        steps:
          - {id: gone, call: more.delete, with: {key: payer}}
  instances:
    add:
      - {from: places, only: [register]}
expose: [api, doors, parcels, history, instances]
