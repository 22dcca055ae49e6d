# CSMR0104 at 19:59
# CSMR1014 at 24:51
# CSMR1007 at 30:83
# CSMR1009 at 36:68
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
      delete:
        steps: [{id: gone, call: store.delete, onRefusal: perhaps}]
      replace:
        in: {key: string, value: json}
        steps:
          - {id: gone, call: store.delete}
          - {id: put, call: inner.put, onRefusal: continue}
        return: $gone
      note:
        in: {key: string, value: json}
        steps:
          - {id: put, call: store.put}
          - {id: entry, call: events.append, with: {entry: {of: $put.version, is: $put.refused}}}
        return: $put
      copy:
        in: {key: string, to: string, amount: long}
        steps:
          - {id: sum, call: store.add, onRefusal: continue}
          - {id: put, call: store.add, with: {key: $in.to, amount: $sum.value}}
        return: $put
expose: [api]
