# CSMR0101 at 6:23
# CSMR0101 at 7:1
# CSMR0101 at 9:24
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad, owner: me}
service: {}
services:
  store: {machine: kv, wittnesses: 1}
expose: [store]
