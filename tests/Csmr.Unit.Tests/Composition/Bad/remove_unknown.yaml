# CSMR1003 at 8:44
# CSMR0102 at 9:15
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api: {remove: {from: store, operations: {remove: "never"}}}
  b: {remove: {operations: {get: "never"}}}
expose: [api, b]
