apiVersion: csmr/v3
kind: Composition
metadata: {name: minimal}
services:
  store: {machine: kv}
expose: [store]
