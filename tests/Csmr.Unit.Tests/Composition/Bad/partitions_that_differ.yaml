# CSMR1207 at 10:12
# CSMR1207 at 10:22
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{to: n, service: a}, {from: n, service: other}]
  other:
    extend: b
    operations:
      put: {in: {key: string}, steps: [{call: b.put, with: {key: $in.key, value: 1}}]}
      get: {in: {key: string}, steps: [{call: b.get}], return: $get.version}
expose: [store, c]
