# CSMR1008 at 20:52
# CSMR1008 at 20:65
# CSMR1008 at 20:68
# CSMR1008 at 20:74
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
          - {id: put, call: store.put, with: {key: $in, value: [$, $in., $.a]}}
        return: $put.ok.deeper
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
