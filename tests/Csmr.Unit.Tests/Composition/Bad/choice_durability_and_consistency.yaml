# CSMR0104 at 6:24
# CSMR0104 at 6:43
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {durability: disc, consistency: eventual}
services: {store: {machine: kv}}
expose: [store]
