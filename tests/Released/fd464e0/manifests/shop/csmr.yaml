apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services:
  accounts: {machine: account, partitions: {hash: {buckets: 64, groups: 2}}}
  stock: {machine: stock}
  jobs: {machine: queue}
compose:
  shop:
    extend: accounts
    operations:
      order:
        summary: Pays for the reserved pieces of an item, and has them shipped.
        in: {customer: string, item: string}
        steps:
          - {id: sale, call: stock.sell, with: {key: $in.item, customer: $in.customer}}
          - {id: paid, call: accounts.withdraw, with: {key: $in.customer, amount: $sale.cents}}
          - {call: accounts.deposit, with: {key: shop, amount: $sale.cents}}
          - {call: jobs.enqueue, with: {queue: parcels, body: {customer: $in.customer, item: $in.item, count: $sale.count}}}
        return: {cents: $sale.cents, balance: $paid.result}
expose: [shop, stock, jobs]
changes: [stock]
