# CSMR0103 at 5:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: [store]
expose: [store]
