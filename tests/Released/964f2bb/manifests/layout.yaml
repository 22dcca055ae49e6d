# Where replicas run, and every way to spread keys.
apiVersion: csmr/v2
kind: Composition
metadata: {name: layout}
nodes: [n1, n2, n3, n4, n5]
defaults: {f: 2, durability: fsync, consistency: independent}
services:
  plain: {machine: kv}
  single: {machine: log, f: 0}
  odd: {machine: counter, replicas: 3}
  watched: {machine: kv, f: 2, witnesses: 2}
  placed: {machine: lock, f: 1, witnesses: 1, placement: {nodes: [n5, n3, n1]}}
  volatile: {machine: kv, f: 1, durability: memory, placement: {nodes: [n1, n2, n3]}}
  ranged: {machine: kv, f: 1, partitions: {ranges: [{to: g}, {from: g, to: "t"}, {from: "t"}]}}
  prefixed: {machine: registry, f: 1, partitions: {prefixes: [{prefix: eu/}, {prefix: eu/north/}, {prefix: us/}], default: true}}
  hashed: {machine: queue, f: 1, partitions: {hash: {buckets: 12, groups: 5}}, placement: {nodes: [n1, n2, n3, n4]}}
  by-default: {machine: kv, f: 0, partitions: {hash: {groups: 2}}}
compose:
  spread:
    partition:
      by: {get: key, put: key}
      hash: {buckets: 8, services: [plain, ranged, by-default]}
  regions:
    partition:
      by: {get: key, put: key}
      prefixes: [{prefix: a, service: spread}, {prefix: ab, service: watched}]
      default: volatile
  counted:
    extend: regions
    operations:
      put:
        summary: Sets a value, and counts the call in a step of its own.
        steps:
          - {id: put, call: regions.put}
          - {id: hit, call: odd.add, with: {}}
      tally:
        consistency: atomic
        in: {}
        steps: [{call: odd.get}, {id: entry, call: single.append, with: {entry: $get.value}}]
        return: {hits: $get, entry: $entry}
  less:
    remove: {from: placed, operations: {renew: "leases are not renewed here", query: "nobody has to know"}}
  all:
    add:
      - {from: counted}
      - {from: less, except: [check]}
      - {from: prefixed, only: [register, find], rename: {register: arrive}}
      - {from: hashed, rename: {dead: failed, take: next-job}}
expose: [all, single]
