# The smallest manifest: one key-value store of three replicas, on the nodes n1, n2, n3.
apiVersion: csmr/v3
kind: Composition
metadata: {name: minimal}
services:
  store: {machine: kv}
expose: [store]
