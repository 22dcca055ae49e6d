# A key-value store in two partitions. Each put also writes an entry to an audit log. Locks stand beside the store.
# Clients see these operations: put, get, delete, acquire, release, retrieve.
apiVersion: csmr/v3
kind: Composition
metadata: {name: audited-store, version: 1}
defaults: {f: 1, durability: fsync}

services:                       # groups of 2f + 1 = 3 replicas of one state machine
  early: {machine: kv}          # keys below n
  late: {machine: kv}           # keys from n on
  locks: {machine: lock}
  audit: {machine: log}

compose:
  store:                        # partition: one service over two groups
    partition:
      by: {get: key, put: key, delete: key}
      ranges: [{to: n, service: early}, {from: n, service: late}]       # [from, to)

  audited:                      # extend: the client calls put and gets one answer
    extend: store
    operations:
      put:                      # without 'in' and 'return', it has the arguments and the answer of store.put
        summary: Sets the value of a key and appends an entry to the audit log.
        steps:
          - {id: put, call: store.put}
          - {id: entry, call: audit.append, with: {entry: {put: $in.key, version: $put.version}}}
        consistency: atomic     # the default: both steps happen at one moment, or neither does

  api:                          # add: the operations of three services as one
    add:
      - {from: audited}
      - {from: locks, only: [acquire, release]}
      - {from: audit, only: [retrieve]}

expose: [api]
