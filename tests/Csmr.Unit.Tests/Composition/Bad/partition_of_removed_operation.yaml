# CSMR1011 at 9:22
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{to: n, service: a}, {from: n, service: other}]
  other: {remove: {from: b, operations: {put: "read only"}}}
expose: [store, c]
