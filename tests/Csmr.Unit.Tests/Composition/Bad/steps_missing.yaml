# CSMR0102 at 17:14
# CSMR0106 at 18:22
# CSMR1003 at 19:7
# CSMR0108 at 19:31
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
      place: {in: {key: string}}
      other: {steps: []}
      third: {remove: "gone", steps: []}
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
