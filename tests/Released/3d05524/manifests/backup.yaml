apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services:
  store: {machine: kv, spares: 1}
compose:
  api: {partition: {by: {get: key, put: key}, ranges: [{service: store}]}}
expose: [api]
