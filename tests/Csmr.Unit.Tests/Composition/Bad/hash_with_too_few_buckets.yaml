# CSMR0107 at 10:23
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      hash: {buckets: 1, services: [a, b]}
expose: [store, c]
