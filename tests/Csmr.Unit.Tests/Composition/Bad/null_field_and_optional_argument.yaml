# CSMR1009 at 20:69
# CSMR1009 at 21:54
# CSMR1009 at 22:70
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
      copy:
        in: {from: string, to: {type: string, optional: true}}
        steps:
          - {id: got, call: store.get, with: {key: $in.from}}
          - {id: put, call: store.put, with: {key: $in.from, value: $got.value}}
          - {id: other, call: store.put, with: {key: $in.to, value: 1}}
          - {id: none, call: store.put, with: {key: $in.from, value: null}}
        return: $put
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
