apiVersion: csmr/v3
kind: Composition
metadata: {name: my-shop, version: 1}
services:
  store: {machine: kv}
  jobs: {machine: queue}
  locks: {machine: lock}
  plans: {machine: schedule}
  audit: {machine: log}
compose:
  bank:
    extend: store
    operations:
      transfer:
        summary: Moves money.
        in: {from: string, to: string, amount: long}
        steps:
          - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: given, call: store.add, with: {key: $in.to, amount: $in.amount}}
        return: {left: $taken.value, received: $given.value}
      touch: {remove: "not here"}
expose: [bank, jobs, locks, plans, audit]
