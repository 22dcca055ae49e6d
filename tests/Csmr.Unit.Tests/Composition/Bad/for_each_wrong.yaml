# CSMR1015 at 26:36
# CSMR1015 at 32:32
# CSMR1014 at 36:94
# CSMR1006 at 40:75
# CSMR1007 at 44:75
# CSMR1007 at 50:53
# CSMR1105 at 52:7
# CSMR1206 at 65:58
# CSMR1015 at 69:62
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv, partitions: {by: {get: key, put: key}, ranges: [{to: n}, {from: n}]}}
  plain: {machine: kv}
compose:
  many:
    extend: store
    operations:
      multi-get:
        in: {keys: {type: list, of: string, itemsMax: 2}}
        steps: [{id: got, forEach: $in.keys, call: store.get, with: {key: $item}}]
        return: $got.value
      of-a-text:
        in: {key: string}
        steps: [{id: got, forEach: $in.key, call: store.get, with: {key: $item}}]
        return: $got.value
      of-results:
        in: {from: string}
        steps:
          - {id: all, call: plain.range, with: {from: $in.from}}
          - {id: got, forEach: $all.items, call: store.get, with: {key: $item.key}}
        return: $got.value
      survives:
        in: {keys: {type: list, of: string, itemsMax: 2}}
        steps: [{id: got, forEach: $in.keys, call: store.get, with: {key: $item}, onRefusal: continue}]
        return: $got.value
      wrong-type:
        in: {keys: {type: list, of: {key: string, n: long}, itemsMax: 2}}
        steps: [{id: got, forEach: $in.keys, call: store.get, with: {key: $item.n}}]
        return: $got.value
      no-such-member:
        in: {keys: {type: list, of: {key: string}, itemsMax: 2}}
        steps: [{id: got, forEach: $in.keys, call: store.get, with: {key: $item.name}}]
        return: $got.value
      item-elsewhere:
        in: {keys: {type: list, of: string, itemsMax: 2}}
        steps:
          - {id: got, forEach: $in.keys, call: store.get, with: {key: $item}}
          - {id: last, call: store.get, with: {key: $item}}
        return: {got: $got.value, last: $last}
      too-many:
        in: {entries: {type: list, of: {key: string, value: json}, itemsMax: 64}}
        steps:
          - {id: put, forEach: $in.entries, call: store.put, with: {key: $item.key, value: $item.value}}
          - {id: again, forEach: $in.entries, call: store.put, with: {key: $item.key, value: $item.value}}
        return: $put.version
  api:
    extend: many
    operations:
      put-result:
        in: {key: string}
        steps:
          - {id: one, call: plain.add, with: {key: $in.key, amount: 1}}
          - {id: got, call: many.multi-get, with: {keys: ["{$one.version}"]}}
        return: $got
      put-three:
        in: {key: string}
        steps: [{id: got, call: many.multi-get, with: {keys: [$in.key, $in.key, $in.key]}}]
        return: $got
expose: [api]
