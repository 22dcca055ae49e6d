# CSMR1006 at 18:55
# CSMR1006 at 18:65
# CSMR1006 at 19:52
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
        steps:
          - {id: held, call: locks.check, with: {key: 5, token: soon}}
          - {id: put, call: store.get, with: {key: {a: b}}}
        return: [$held, $put]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
