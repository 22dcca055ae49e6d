# CSMR0108 at 12:7
# CSMR0108 at 14:21
# CSMR0101 at 15:46
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}, c: {machine: log}}
compose:
  store:
    partition:
      by: {get: key, put: key}
      hash: {services: [a, b]}
      ranges: [{to: n, service: a}, {from: n, service: b}]
  none: {partition: {by: {get: key}}}
  more: {partition: {ranges: [{service: a}], default: b}}
expose: [store, c]
