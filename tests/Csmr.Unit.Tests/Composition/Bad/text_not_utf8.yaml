# CSMR0010 at 8:32
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store:
    machine: kv
    partitions: {ranges: [{to: ö}, {from: ö}]}
expose: [store]
