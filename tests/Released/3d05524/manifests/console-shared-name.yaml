apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
defaults: {f: 0}
services: {accounts: {machine: kv}, stock: {machine: kv}}
compose:
  shelf: {add: [{from: stock, only: [get, put, delete, expiry]}]}
expose: [accounts, shelf]
