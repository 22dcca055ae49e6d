# CSMR0104 at 19:20
# CSMR2005 at 22:14
# CSMR0102 at 22:20
# CSMR0102 at 25:20
# CSMR2005 at 28:14
# CSMR0107 at 28:55
# CSMR0103 at 31:37
# CSMR1006 at 34:19
# CSMR0105 at 38:22
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api:
    extend: store
    operations:
      short:
        in: {keys: list}
        steps: [{call: store.get, with: {key: k}}]
      unbounded:
        in: {keys: {type: list, of: string}}
        steps: [{call: store.get, with: {key: k}}]
      of-nothing:
        in: {keys: {type: list, itemsMax: 3}}
        steps: [{call: store.get, with: {key: k}}]
      too-long:
        in: {keys: {type: list, of: string, itemsMax: 65}}
        steps: [{call: store.get, with: {key: k}}]
      of-lists:
        in: {keys: {type: list, of: {a: {type: list, of: string, itemsMax: 2}}, itemsMax: 2}}
        steps: [{call: store.get, with: {key: k}}]
      no-list:
        in: {key: {type: string, itemsMax: 3}}
        steps: [{call: store.get}]
      called-item:
        in: {key: string}
        steps: [{id: item, call: store.get}]
expose: [api]
