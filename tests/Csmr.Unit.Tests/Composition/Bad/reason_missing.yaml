# CSMR1103 at 9:54
# CSMR1103 at 9:73
# CSMR1103 at 10:45
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api: {extend: store, operations: {delete: {remove: ""}, put: {remove: }}}
  b: {remove: {from: api, operations: {get: " "}}}
expose: [b]
