# CSMR1007 at 18:70
# CSMR1007 at 19:60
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
          - {id: put, call: store.put, with: {key: $in.order, value: $event.index}}
          - {id: event, call: events.append, with: {entry: $event}}
        return: $put
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
