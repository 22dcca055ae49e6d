# CSMR0202 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  store: {add: [{from: store}]}
expose: [store]
