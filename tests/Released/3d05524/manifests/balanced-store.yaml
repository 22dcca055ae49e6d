apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
balance: {leaders: spread, splitMib: 1}
services:
  store: {machine: kv, partitions: {hash: {groups: 1}}, spares: 2}
expose: [store]
