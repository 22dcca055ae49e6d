# CSMR1005 at 18:29
# CSMR1005 at 19:29
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {consistency: independent}
services:
  store: {machine: kv}
  locks: {machine: lock}
  events: {machine: log}
compose:
  api:
    extend: store
    operations:
      place:
        in: {order: string}
        steps:
          - {id: one, call: store.put, with: {key: $in.order}}
          - {id: two, call: store.get}
        return: $one
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
