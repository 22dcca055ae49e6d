apiVersion: csmr/v3
kind: Composition
metadata: {name: walk}
services:
  store: {machine: kv, partitions: {hash: {groups: 2}}, spares: 1}
  other: {machine: kv}
compose:
  api:
    extend: store
    operations:
      add-two:
        in: {one: string, other: string, amount: long, second: long}
        steps:
          - {id: one, call: store.add, with: {key: $in.one, amount: $in.amount}}
          - {id: other, call: store.add, with: {key: $in.other, amount: $in.second, maximum: 999}}
        return: {ok: true}
      wipe-in-vain:
        in: {prefix: string}
        steps:
          - {id: wipe, call: store.delete-all, require: {atLeast: [$wipe.count, 1000]}}
        return: {ok: true}
expose: [api]
changes: [store]
