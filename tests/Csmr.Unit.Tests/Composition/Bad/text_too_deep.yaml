# CSMR0007 at 6:78
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv, settings: {valueBytesMax: [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]}}
expose: [store]
