# CSMR1006 at 13:20
# CSMR1015 at 14:36
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv, partitions: {by: {get: key, put: key}, ranges: [{to: n}, {from: n}]}}
compose:
  many:
    extend: store
    operations:
      multi-get:
        in: {keys: {type: string, of: string, itemsMax: 4}}
        steps: [{id: got, forEach: $in.keys, call: store.get, with: {key: $item}}]
        return: $got.value
expose: [many]
