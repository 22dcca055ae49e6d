# CSMR1003 at 16:34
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
        in: {key: string, token: long}
        steps: [{id: held, call: locks.chek}]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
