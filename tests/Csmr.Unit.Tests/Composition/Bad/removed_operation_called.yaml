# CSMR1011 at 18:49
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
      delete: {remove: "kept for ever"}
  more:
    extend: api
    operations:
      purge: {in: {key: string}, steps: [{call: api.delete}]}
  all: {add: [{from: more}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
