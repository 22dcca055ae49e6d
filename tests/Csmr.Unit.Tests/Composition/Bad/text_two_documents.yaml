# CSMR0008 at 7:1
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
expose: [store]
---
kind: Composition
