# CSMR0103 at 19:13
# CSMR1005 at 20:24
# CSMR0103 at 20:41
# CSMR1006 at 20:52
# CSMR0103 at 21:18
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
        in: [key]
        steps: [{call: store.get, with: [a], when: }]
        summary: 5
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
