# CSMR0105 at 16:22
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
        steps: [{id: in, call: store.get, with: {key: $in.order}}]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
