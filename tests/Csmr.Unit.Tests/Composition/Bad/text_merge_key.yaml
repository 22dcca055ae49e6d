# CSMR0101 at 6:24
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv, <<: {f: 1}}
expose: [store]
