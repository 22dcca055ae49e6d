apiVersion: csmr/v3
kind: Composition
metadata: {name: idle}
nodes: [n1, n2, n3]
services:
  store: {machine: kv}
  other: {machine: log}
compose:
  api: {add: [{from: store}, {from: other, only: [append]}]}
expose: [api]
