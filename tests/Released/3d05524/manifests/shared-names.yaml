apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services:
  accounts: {machine: kv}
  stock: {machine: kv}
  flags: {machine: kv}
  locks: {machine: lock}
  members: {machine: registry}
compose:
  frozen: {remove: {from: flags, operations: {put: flags are frozen}}}
expose: [accounts, stock, frozen, locks, members]
