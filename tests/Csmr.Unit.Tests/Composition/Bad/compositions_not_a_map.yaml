# CSMR0103 at 6:10
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose: [api]
expose: [api]
