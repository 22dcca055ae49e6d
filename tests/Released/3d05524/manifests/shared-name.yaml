apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
defaults: {f: 0}
services: {accounts: {machine: kv}, stock: {machine: kv}, doors: {machine: lock}, gates: {machine: lock}}
compose:
  old: {add: [{from: stock, only: [get], rename: {get: stock-get}}]}
expose: [accounts, stock, doors, gates, old]
changes: [accounts, stock]
