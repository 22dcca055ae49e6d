# CSMR0201 at 5:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [include_itself.yaml]
services: {store: {machine: kv}}
expose: [store]
