# CSMR0202 at 6:17
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
expose: [store, store]
