# CSMR0105 at 4:18
apiVersion: csmr/v3
kind: Composition
metadata: {name: "My store"}
services: {store: {machine: kv}}
expose: [store]
