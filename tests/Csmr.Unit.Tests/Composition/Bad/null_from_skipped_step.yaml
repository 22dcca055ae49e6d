# CSMR1009 at 19:60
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
        in: {key: string, token: long, value: json}
        steps:
          - {id: held, call: locks.check}
          - {id: put, call: store.put, when: $held.ok}
          - {id: event, call: events.append, with: {entry: $put.version}}
        return: $put
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
