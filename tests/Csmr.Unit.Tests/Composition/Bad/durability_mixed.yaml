# CSMR1309 at 8:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv}
  locks: {machine: lock}
  events: {machine: log, durability: memory}
compose:
  api:
    extend: store
    operations:
      place:
        in: {key: string, value: json}
        steps: [{call: store.put}, {call: events.append, with: {entry: $in.value}}]
        return: $put
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
