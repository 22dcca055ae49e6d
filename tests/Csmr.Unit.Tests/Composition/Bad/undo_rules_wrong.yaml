# CSMR1016 at 37:20
# CSMR1016 at 39:53
# CSMR1017 at 43:90
# CSMR1018 at 47:34
# CSMR1018 at 51:33
# CSMR1017 at 56:107
# CSMR1017 at 57:52
# CSMR1017 at 62:61
# CSMR1007 at 67:119
# CSMR1006 at 68:84
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}, other: {machine: kv}, locks: {machine: lock}}
compose:
  inner:
    extend: store
    operations:
      lend:
        onRefusal: undo
        in: {from: string, to: string}
        steps: [{id: taken, call: store.add, with: {key: $in.from, amount: -1}}, {id: given, call: other.add, with: {key: $in.to, amount: 1}}]
        return: $given
      get:
        onRefusal: undo
        steps: [{call: store.get, require: {not: {equals: [$get, null]}}}]
      get-or-lend:
        onRefusal: undo
        in: {key: string}
        steps: [{call: store.get}, {id: lent, call: other.get, with: {key: $in.key}, when: {equals: [$get, null]}}]
        return: $lent
  api:
    extend: inner
    operations:
      independent:
        consistency: independent
        onRefusal: undo
        in: {key: string}
        steps: [{id: got, call: store.get, require: $got.value}]
      keeping:
        onRefusal: keep
        in: {key: string}
        steps: [{id: got, call: locks.acquire, with: {key: $in.key, owner: me}, require: $got.ok}]
      keeping-calls-undoing:
        onRefusal: keep
        in: {from: string, to: string}
        steps: [{id: lent, call: inner.lend}]
      independent-calls-undoing:
        consistency: independent
        in: {key: string}
        steps: [{id: got, call: inner.get}]
      going-on:
        onRefusal: undo
        in: {key: string}
        steps:
          - {id: got, call: locks.acquire, with: {key: $in.key, owner: me}, onRefusal: continue, require: $got.ok}
          - {id: read, call: inner.get, onRefusal: continue}
        return: $got
      perhaps-skipped:
        onRefusal: undo
        in: {key: string}
        steps: [{id: got, call: inner.get-or-lend, require: {not: {equals: [$got, null]}}}]
      later-step:
        onRefusal: undo
        in: {keys: {type: list, of: string, itemsMax: 3}}
        steps:
          - {id: got, forEach: $in.keys, call: locks.acquire, with: {key: $item, owner: me}, require: {all: [$got.ok, $last.ok]}}
          - {id: last, call: locks.acquire, with: {key: last, owner: me}, require: perhaps}
        return: $last
expose: [api]
