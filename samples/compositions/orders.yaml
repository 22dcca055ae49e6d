# Compositions on compositions: a partition, extended by an operation that needs a lock, and united with the locks.
# Only the holder of its lock can place an order. Orders cannot be deleted.
apiVersion: csmr/v3
kind: Composition
metadata: {name: orders, version: 7}
defaults: {f: 1, durability: fsync}

services:
  locks:  {machine: lock, settings: {leaseSecondsDefault: 30}}
  early:  {machine: kv, placement: {nodes: [n1, n2, n3]}}
  late:   {machine: kv, witnesses: 1}     # f + 1 execute, f only vote
  events: {machine: log}

compose:
  store:                                  # partition
    partition:
      by: {get: key, put: key, delete: key}
      ranges: [{to: n, service: early}, {from: n, service: late}]

  placing:                                # extend, chain
    extend: store
    operations:
      place:
        summary: Places an order if the caller holds its lock.
        in: {order: string, body: json, fence: long}
        steps:
          - {id: held,  call: locks.check,   with: {key: $in.order, token: $in.fence}}
          - {id: put,   call: store.put,     with: {key: $in.order, value: $in.body}, when: $held.ok}
          - {id: event, call: events.append, with: {entry: {placed: $in.order, version: $put.version}}, when: $put.ok}
        return: {ok: $put.ok, version: $put.version, event: $event.index}
      delete: {remove: "orders are cancelled, not deleted"}             # remove

  api:                                    # add
    add:
      - {from: locks, only: [acquire, renew, release]}
      - {from: placing}
      - {from: events, only: [retrieve], rename: {retrieve: events}}

expose: [api]
