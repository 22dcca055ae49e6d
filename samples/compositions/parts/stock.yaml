# What there is to sell. Included by shop.yaml; good by itself too.
apiVersion: csmr/v3
kind: Composition
metadata: {name: stock, version: 1}
services:
  stock: {machine: kv}
expose: [stock]
