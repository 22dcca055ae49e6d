# CSMR1201 at 11:16
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      prefixes: [{prefix: "", service: a}, {prefix: b, service: b}]
      default: a
expose: [store, c]
