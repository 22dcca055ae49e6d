# CSMR0104 at 21:19
# CSMR0105 at 21:25
# CSMR1006 at 21:41
# CSMR1006 at 21:71
# CSMR0103 at 21:126
# CSMR0102 at 21:137
# CSMR1005 at 22:24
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
        in: {key: text, Value: json, n: {type: long, bytesMax: 3}, s: {type: string, minimum: 1}, e: {type: string, example: apple}, m: {optional: true}}
        steps: [{call: store.get}]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
