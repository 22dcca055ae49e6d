apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
nodes: [n1, n2, n3, n4]
balance:
  leaders: spread
  zones: {a: [n1, n4], b: [n2], c: [n3]}
services:
  store: {machine: kv, partitions: {hash: {groups: 4}}, spares: 4}
expose: [store]
