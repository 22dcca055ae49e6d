# CSMR1003 at 10:22
# CSMR1004 at 10:38
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, puut: key, put: kee}
      ranges: [{to: n, service: a}, {from: n, service: b}]
expose: [store, c]
