# CSMR1202 at 9:7
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      prefixes: [{prefix: a, service: a}, {prefix: b, service: b}]
expose: [store, c]
