# CSMR0103 at 11:21
# CSMR0103 at 11:44
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{to: 5, service: a}, {from: 5, service: b}]
expose: [store, c]
