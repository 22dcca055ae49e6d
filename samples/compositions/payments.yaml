# Payments between accounts in different groups, each with one entry in a ledger. A payment happens in all groups or in none.
# If a client repeats it with the same idempotency key, it happens once.
apiVersion: csmr/v3
kind: Composition
metadata: {name: payments, version: 1}

services:
  accounts:
    machine: kv
    partitions:
      by: {get: key, add: key}
      hash: {buckets: 64, groups: 3}
  ledger: {machine: log}

compose:
  bank:
    extend: accounts
    operations:
      deposit:
        summary: Brings money in from outside.
        in: {account: string, amount: {type: long, minimum: 1, maximum: 1000000000000, summary: In cents.}}
        steps:
          - {id: given, call: accounts.add, with: {key: $in.account, amount: $in.amount, maximum: 1000000000000}}
          - {id: entry, call: ledger.append, with: {entry: {to: $in.account, amount: $in.amount}}}
        return: {balance: $given.value, entry: $entry.index}

      transfer:
        summary: Moves money from one account to another, if there is enough and the other one is not full.
        in: {from: string, to: string, amount: {type: long, minimum: 1, maximum: 1000000000000, summary: In cents.}, reference: {type: string, bytesMax: 200}}
        steps:
          - {id: taken, call: accounts.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
          - {id: given, call: accounts.add, with: {key: $in.to, amount: $in.amount, maximum: 1000000000000}}
          - id: entry
            call: ledger.append
            with: {entry: {from: $in.from, to: $in.to, amount: $in.amount, reference: $in.reference}}
        return: {from: $taken.value, to: $given.value, entry: $entry.index}

      balances:
        summary: Reads several balances at one moment.
        in: {accounts: {type: list, of: string, itemsMax: 16}}
        steps:
          - {id: got, forEach: $in.accounts, call: accounts.get, with: {key: $item}}
        return: $got.value

      add: {remove: "money moves by deposit and transfer only"}

  api:
    add:
      - {from: bank, rename: {get: balance}}
      - {from: ledger, only: [retrieve], rename: {retrieve: statement}}

expose: [api]
