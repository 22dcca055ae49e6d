# CSMR0202 at parts/store.yaml:4:12
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [parts/store.yaml]
services: {store: {machine: kv}}
expose: [store]
