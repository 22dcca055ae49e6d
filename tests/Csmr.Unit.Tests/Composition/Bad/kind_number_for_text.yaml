# CSMR0103 at 7:20
# CSMR0103 at 8:10
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: 5}
expose: [true]
