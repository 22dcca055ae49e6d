apiVersion: csmr/v2
kind: Composition
metadata: {name: walk}
services:
  store: {machine: kv, partitions: {ranges: [{to: n}, {from: n}]}}
compose:
  api:
    extend: store
    operations:
      undoable:
        in: {one: string, other: string, amount: long}
        steps:
          - {id: one, call: store.add, with: {key: $in.one, amount: $in.amount}}
          - {id: other, call: store.add, with: {key: $in.other, amount: $in.amount, maximum: 999}}
        return: {ok: true}
      plain:
        in: {one: string, other: string, amount: long}
        steps:
          - {id: one, call: store.delete, with: {key: $in.one}}
          - {id: other, call: store.add, with: {key: $in.other, amount: 1}}
        return: {ok: true}
        onRefusal: keep
expose: [api]
changes: [store]
