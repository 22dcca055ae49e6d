# CSMR1201 at 10:37
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{to: n, service: a}, {from: m, service: b}]
expose: [store, c]
