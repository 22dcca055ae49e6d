# CSMR1010 at 28:57
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {accounts: {machine: kv}}
compose:
  bank:
    extend: accounts
    operations:
      give:
        in: {entries: {type: list, of: {to: string, amount: {type: long, minimum: 1}}, itemsMax: 2}}
        steps: [{id: given, forEach: $in.entries, call: accounts.add, with: {key: $item.to, amount: $item.amount}}]
        return: $given.value
      take:
        in: {from: string, amount: {type: long, maximum: 9}}
        steps: [{id: taken, call: accounts.add, with: {key: $in.from, amount: {$negative: $in.amount}}}]
        return: $taken.value
  api:
    extend: bank
    operations:
      settle:
        in: {key: string, fee: long}
        steps:
          - {id: owed, call: accounts.add, with: {key: $in.key, amount: 0}}
          - {id: paid, call: bank.take, with: {from: $in.key, amount: $owed.value}}
          - {id: more, call: bank.take, with: {from: $in.key, amount: {$plus: [$in.fee, 1]}}}
          - {id: last, call: bank.take, with: {from: $in.key, amount: {$plus: [$in.fee, 1]}}, when: {less: [{$plus: [$in.fee, 1]}, 10]}}
          - {id: none, call: bank.give, with: {entries: [{to: $in.key, amount: 0}]}}
        return: {paid: $paid, more: $more, last: $last, none: $none}
expose: [api]
