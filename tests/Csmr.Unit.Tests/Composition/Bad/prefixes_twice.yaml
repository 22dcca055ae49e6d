# CSMR1201 at 10:52
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      prefixes: [{prefix: a, service: a}, {prefix: a, service: b}]
      default: a
expose: [store, c]
