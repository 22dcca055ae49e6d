apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services:
  accounts: {machine: account, partitions: {hash: {buckets: 64, groups: 2}}}
  stock: {machine: stock}
  orders: {machine: order, partitions: {hash: {buckets: 64, groups: 2}}}
  jobs: {machine: queue}
  workflows: {machine: workflow, calls: [shop.ship-or-cancel, orders.mark-charged]}
expose: [shop, accounts, stock, orders, jobs, workflows]      # shop is the class Checkout
changes: [stock]
