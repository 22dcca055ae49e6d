# CSMR1304 at 6:17
# CSMR1303 at 7:12
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: [n1, n2, n1]
services: {a: {machine: kv}}
expose: [a]
