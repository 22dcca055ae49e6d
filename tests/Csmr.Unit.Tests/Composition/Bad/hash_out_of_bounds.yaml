# CSMR0107 at 5:73
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv, partitions: {hash: {buckets: 0, groups: 1000}}}}
expose: [store]
