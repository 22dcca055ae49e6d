# CSMR0201 at parts/circle.yaml:4:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [parts/circle.yaml]
services: {store: {machine: kv}}
expose: [store]
