# Partitions by prefix. Europe is partitioned again, by hash. Each region writes its own audit log,
# so the partitions are compositions and not plain services.
apiVersion: csmr/v3
kind: Composition
metadata: {name: regions, version: 1}
services:
  europe: {machine: kv, partitions: {hash: {buckets: 16, groups: 2}}}
  world: {machine: kv}
  audit-europe: {machine: log}
  audit-world: {machine: log}
compose:
  audited-europe:
    extend: europe
    operations:
      put:
        steps:
          - {id: put, call: europe.put}
          - {id: entry, call: audit-europe.append, with: {entry: $in.key}}
  audited-world:
    extend: world
    operations:
      put:
        steps:
          - {id: put, call: world.put}
          - {id: entry, call: audit-world.append, with: {entry: $in.key}}
  store:
    partition:
      by: {get: key, put: key}
      prefixes: [{prefix: eu/, service: audited-europe}]
      default: audited-world
expose: [store]
