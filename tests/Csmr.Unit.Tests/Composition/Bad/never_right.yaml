# CSMR2018 at 11:56
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  prices: {extend: store, operations: {set: {in: {price: decimal}, steps: [{call: store.put, with: {key: a, value: $in.price}}]}}}
  api:
    extend: prices
    operations:
      reset: {steps: [{call: prices.set, with: {price: free}}]}
expose: [api]
