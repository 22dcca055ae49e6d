# CSMR0005 at 6:20
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: !!str kv}
expose: [store]
