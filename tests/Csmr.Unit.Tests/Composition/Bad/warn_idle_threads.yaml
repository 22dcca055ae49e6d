# CSMR2017 at 5:42
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv, threads: 4}}
expose: [store]
