# CSMR1007 at 18:21
# CSMR1007 at 18:45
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
        in: {key: string}
        steps: [{id: got, call: store.get}]
        return: {a: $got.version.deeper, b: $in.key.deeper}
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
