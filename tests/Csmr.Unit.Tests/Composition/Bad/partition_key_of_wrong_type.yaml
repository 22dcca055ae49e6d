# CSMR1204 at 10:27
# CSMR1204 at 10:41
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: value, range: from}
      ranges: [{to: n, service: a}, {from: n, service: b}]
expose: [store, c]
