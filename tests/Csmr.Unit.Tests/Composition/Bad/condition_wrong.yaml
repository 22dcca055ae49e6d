# CSMR1006 at 24:46
# CSMR1008 at 25:46
# CSMR1008 at 26:46
# CSMR1008 at 27:55
# CSMR1006 at 28:52
# CSMR1006 at 29:55
# CSMR1008 at 30:46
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
        steps:
          - {id: got, call: store.get}
          - {id: a, call: locks.query, when: $got.version}
          - {id: b, call: locks.query, when: [$a.held]}
          - {id: c, call: locks.query, when: {smaller: [1, 2]}}
          - {id: d, call: locks.query, when: {equals: [1]}}
          - {id: e, call: locks.query, when: {not: 5}}
          - {id: f, call: locks.query, when: {equals: [$in.key, 3]}}
          - {id: g, call: locks.query, when: {all: [], any: []}}
        return: $got
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
