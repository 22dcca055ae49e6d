# CSMR1202 at 10:16
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      ranges: [{from: b, to: m, service: a}, {from: m, to: t, service: b}]
expose: [store, c]
