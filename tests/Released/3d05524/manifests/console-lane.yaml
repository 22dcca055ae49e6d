apiVersion: csmr/v3
kind: Composition
metadata: {name: shop}
services: {audit: {machine: log, lanes: 3}, store: {machine: kv}}
expose: [audit, store]
