# CSMR0108 at 9:6
# CSMR0108 at 10:7
# CSMR0101 at 11:29
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  a: {}
  b: {add: [{from: store}], extend: store, operations: {put: {remove: no}}}
  c: {add: [{from: store}], operations: {}}
expose: [store]
