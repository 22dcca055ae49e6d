# CSMR0202 at 18:18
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
          - {id: put, call: store.get, with: {key: $in.order}}
          - {id: put, call: locks.query, with: {key: $in.order}}
        return: $put
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
