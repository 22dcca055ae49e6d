# CSMR0006 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv}
  store: {machine: log}
expose: [store]
