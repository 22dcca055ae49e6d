apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
defaults: {group: entities}      # the three classes share one log, so each operation is one command
services:
  accounts: {machine: account}
  stock: {machine: stock}
  orders: {machine: order}
  jobs: {machine: queue}
  workflows: {machine: workflow, calls: [shop.ship-or-cancel, orders.mark-charged]}
expose: [shop, accounts, stock, orders, jobs, workflows]      # shop is the class Checkout
changes: [stock, orders]
