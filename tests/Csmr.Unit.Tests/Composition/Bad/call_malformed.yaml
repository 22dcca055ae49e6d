# CSMR0105 at 17:24
# CSMR0105 at 17:37
# CSMR0105 at 17:53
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
        steps: [{call: put}, {call: store.}, {call: a.b.c}]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
