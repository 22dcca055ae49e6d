# CSMR1101 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  api: {add: [{from: store}, {from: api}]}
expose: [api]
