# CSMR1006 at 18:73
# CSMR1006 at 19:52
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
        in: {order: string, fence: string, flag: bool}
        steps:
          - {id: held, call: locks.check, with: {key: $in.order, token: $in.fence}}
          - {id: put, call: store.get, with: {key: $in.flag}}
        return: [$held, $put]
  all: {add: [{from: api}, {from: locks, only: [acquire]}, {from: events, only: [retrieve]}]}
expose: [all]
