# CSMR1001 at 8:22
# CSMR1001 at 9:15
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api: {add: [{from: stor}, {from: store}]}
expose: [api, ap]
