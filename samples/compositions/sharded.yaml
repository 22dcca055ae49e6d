# A key-value store spread over three groups by hash. Its operations on several keys happen at one moment,
# in all groups that have one of the keys.
apiVersion: csmr/v3
kind: Composition
metadata: {name: sharded, version: 1}

services:
  shards:
    machine: kv
    settings: {valueBytesMax: 65536}
    partitions:
      by: {get: key, put: key, delete: key, cas: key, add: key}
      hash: {buckets: 64, groups: 3}      # the number of buckets can never change

compose:
  store:
    extend: shards
    operations:
      multi-get:
        summary: Reads the values of several keys at one moment.
        in: {keys: {type: list, of: string, itemsMax: 16}}
        steps:
          - {id: got, forEach: $in.keys, call: shards.get, with: {key: $item}}
        return: {values: $got.value, versions: $got.version}

      multi-put:
        summary: Sets the values of several keys, all or none.
        in: {entries: {type: list, of: {key: string, value: {type: json, bytesMax: 65536}}, itemsMax: 16}}
        steps:
          - {id: put, forEach: $in.entries, call: shards.put, with: {key: $item.key, value: $item.value}}
        return: {versions: $put.version}

      swap:
        summary: Exchanges the values of two keys that both exist.
        in: {one: string, other: string}
        steps:
          - {id: a, call: shards.get, with: {key: $in.one}}
          - {id: b, call: shards.get, with: {key: $in.other}}
          - id: put-a
            call: shards.put
            with: {key: $in.one, value: $b.value}
            when: {all: [{not: {equals: [$a.value, null]}}, {not: {equals: [$b.value, null]}}]}
          - {id: put-b, call: shards.put, with: {key: $in.other, value: $a.value}, when: $put-a.ok}
        return: {swapped: {$equals: [$put-b.ok, true]}}

      transfer:
        summary: Moves an amount from the integer under one key to that under another, if there is enough.
        in: {from: string, to: string, amount: {type: long, minimum: 1}}
        steps:
          - {id: taken, call: shards.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: given, call: shards.add, with: {key: $in.to, amount: $in.amount}}
        return: {from: $taken.value, to: $given.value}

expose: [store]
