# CSMR0103 at 6:15
# CSMR0103 at 7:43
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {f: one}
services: {store: {machine: kv, replicas: "3"}}
expose: [store]
