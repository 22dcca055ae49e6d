# CSMR1006 at 26:88
# CSMR1008 at 27:75
# CSMR1008 at 28:68
# CSMR1008 at 29:68
# CSMR1010 at 30:75
# CSMR1009 at 31:67
# CSMR1009 at 32:52
# CSMR1008 at 33:52
# CSMR1007 at 34:52
# CSMR1008 at 35:51
# CSMR1006 at 36:64
# CSMR1206 at 38:52
# CSMR1206 at 40:52
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}, names: {machine: lock, partitions: {hash: {groups: 2}}}}
compose:
  api:
    extend: store
    operations:
      put:
        in: {key: string, value: json, amount: long, text: string}
        steps:
          - {id: got, call: store.get}
          - {id: a, call: store.add, with: {key: $in.key, amount: {$plus: [$in.amount, $in.text]}}}
          - {id: b, call: store.add, with: {key: $in.key, amount: {$plus: $in.amount}}}
          - {id: c, call: store.add, with: {key: $in.key, amount: {$modulo: [$in.amount, 2]}}}
          - {id: d, call: store.add, with: {key: $in.key, amount: {$negative: $in.amount, $plus: [1, 2]}}}
          - {id: e, call: store.add, with: {key: $in.key, amount: {$plus: [9223372036854775807, 1]}}}
          - {id: f, call: store.add, with: {key: $in.key, amount: {$negative: $got.value}}}
          - {id: g, call: names.query, with: {key: "{$in.key}{$got.version}"}}
          - {id: h, call: names.query, with: {key: "{$in.key"}}
          - {id: i, call: names.query, with: {key: "{$in.keys}"}}
          - {id: j, call: store.put, when: {less: [$in.amount]}}
          - {id: k, call: store.put, when: {less: [$in.amount, $in.text]}}
          - {id: l, call: store.put, with: {key: $in.key, value: {$$a: 1, "$$$a": 2, $$b: 3}}}
          - {id: m, call: names.query, with: {key: {$first: [$in.text, $got.version]}}}
          - {id: n, call: names.query, with: {key: "{$in.key}{$g.value}"}}
          - {id: o, call: names.query, with: {key: {$first: ["{$in.key}", "{$got.value}"]}}}
        return: $got
expose: [api, names]
