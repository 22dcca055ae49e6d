# CSMR0005 at 7:10
# CSMR0005 at 8:10
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: &kv {machine: kv}
  other: *kv
expose: [store]
