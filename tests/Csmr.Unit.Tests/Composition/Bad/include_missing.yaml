# CSMR0001 at 5:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [parts/nowhere.yaml]
services: {store: {machine: kv}}
expose: [store]
