# CSMR2013 at 15:31
# CSMR2013 at 26:54
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {onRefusal: keep}
services: {store: {machine: kv}, other: {machine: kv}, audit: {machine: log}}
compose:
  inner:
    extend: store
    operations:
      lend:
        in: {from: string, to: string}
        steps:
          - {id: noted, call: audit.append, with: {entry: $in.from}}
          - {id: taken, call: store.add, with: {key: $in.from, amount: -1}}
          - {id: given, call: other.add, with: {key: $in.to, amount: 1}}
        return: $given
      put:
        steps: [{id: put, call: store.put}, {id: noted, call: audit.append, with: {entry: {version: $put.version}}}]
  api:
    extend: inner
    operations:
      lend-to-all:
        in: {keys: {type: list, of: string, itemsMax: 2}}
        steps: [{id: given, forEach: $in.keys, call: store.add, with: {key: $item, amount: 1}}]
        return: $given.value
      lend-again:
        in: {from: string, to: string}
        steps: [{id: lent, call: inner.lend}]
expose: [api, audit]
