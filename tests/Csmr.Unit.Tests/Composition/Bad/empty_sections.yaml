# CSMR0106 at 8:8
# CSMR0106 at 9:11
# CSMR0106 at 10:10
# CSMR0106 at 11:9
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: []
services: {}
compose: {}
expose: []
