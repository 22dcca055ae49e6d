# CSMR1203 at 11:16
# CSMR1203 at 11:46
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{from: n, to: c, service: a}, {from: x, to: x, service: b}]
expose: [store, c]
