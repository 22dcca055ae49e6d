apiVersion: csmr/v2
kind: Composition
metadata: {name: followed}
services:
  early: {machine: kv}
  late: {machine: kv}
  locks: {machine: lock}
compose:
  store: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}
  api: {add: [{from: store}, {from: locks}]}
expose: [api]
changes: [store]
