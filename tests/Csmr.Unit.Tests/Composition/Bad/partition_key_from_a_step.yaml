# CSMR1206 at 17:52
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {consistency: independent}
services:
  index: {machine: lock}
  store: {machine: kv, partitions: {ranges: [{to: n}, {from: n}]}}
compose:
  api:
    extend: store
    operations:
      find:
        in: {name: string}
        steps:
          - {id: at, call: index.query, with: {key: $in.name}}
          - {id: got, call: store.get, with: {key: $at.owner}, when: {not: {equals: [$at.owner, null]}}}
        return: $got
expose: [api]
