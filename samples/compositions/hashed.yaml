# A key-value store spread over three groups by hash, on five nodes. Each group has three of them.
apiVersion: csmr/v3
kind: Composition
metadata: {name: hashed, version: 2}
nodes: [n1, n2, n3, n4, n5]
services:
  store:
    machine: kv
    settings: {valueBytesMax: 65536}
    partitions:
      hash: {buckets: 64, groups: 3}      # the number of buckets can never change
expose: [store]
