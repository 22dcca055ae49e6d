apiVersion: csmr/v2
kind: Composition
metadata: {name: undone, version: 1}
nodes: [n1, n2, n3]
services:
  one: {machine: kv}
  two: {machine: kv}
  left: {machine: lock}
  right: {machine: lock}
compose:
  api:
    extend: one
    operations:
      put-other:
        in: {key: string, value: json}
        steps: [{id: put, call: two.put}]
      transfer:
        in: {from: string, to: string, amount: {type: long, minimum: 1}}
        steps:
          - {id: taken, call: one.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: given, call: two.add, with: {key: $in.to, amount: $in.amount}}
        return: {from: $taken.value, to: $given.value}
      hold-both:
        in: {owner: string}
        steps:
          - {id: a, call: left.acquire, with: {key: door, owner: $in.owner, leaseSeconds: 60}, require: $a.ok}
          - {id: b, call: right.acquire, with: {key: gate, owner: $in.owner, leaseSeconds: 60}, require: $b.ok}
        return: {door: $a.ok, gate: $b.ok}
      hold-gate:
        in: {owner: string}
        steps: [{id: gate, call: right.acquire, with: {key: gate, owner: $in.owner, leaseSeconds: 60}}]
      free-gate:
        in: {owner: string, token: long}
        steps: [{id: gate, call: right.release, with: {key: gate, owner: $in.owner, token: $in.token}}]
      hold-door:
        in: {owner: string}
        steps: [{id: door, call: left.acquire, with: {key: door, owner: $in.owner, leaseSeconds: 1}}]
expose: [api]
