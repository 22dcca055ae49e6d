# CSMR1107 at 18:31
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}, events: {machine: log}}
compose:
  inner:
    extend: store
    operations:
      put:
        steps: [{call: store.put}, {id: entry, call: events.append, with: {entry: $in.key}}]
  api:
    extend: inner
    operations:
      put:
        consistency: independent
        steps:
          - {id: first, call: inner.put}
        return: $first
expose: [api]
