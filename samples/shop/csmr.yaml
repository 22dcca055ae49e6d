apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services:
  accounts: {machine: account, partitions: {hash: {buckets: 64, groups: 2}}}
  stock: {machine: stock}
  orders: {machine: order, partitions: {hash: {buckets: 64, groups: 2}}}
  jobs: {machine: queue}
expose: [shop, accounts, stock, orders, jobs]      # shop is the class Checkout
changes: [stock]
