# CSMR0107 at 4:32
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad, version: -1}
services: {store: {machine: kv}}
expose: [store]
