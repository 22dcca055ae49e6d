# CSMR1007 at 19:52
# CSMR1007 at 20:70
# CSMR1007 at 22:38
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
          - {id: got, call: store.get, with: {key: $in.ordr}}
          - {id: put, call: store.put, with: {key: $in.order, value: $gott.value}}
          - {id: entry, call: events.append, with: {entry: $put.vrsion}}
        return: {a: $put.nothing, b: $other}
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
