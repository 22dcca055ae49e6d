# CSMR0103 at 6:5
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  ? {a: b}
  : {machine: kv}
  store: {machine: kv}
expose: [store]
