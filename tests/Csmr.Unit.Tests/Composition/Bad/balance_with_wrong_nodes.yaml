# CSMR1311 at 9:11
# CSMR1305 at 10:19
# CSMR1304 at 10:28
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: [n1, n2, n3]
balance:
  drain: [n1]
  zones: {a: [n1, n9], b: [n1]}
services: {a: {machine: kv}}
expose: [a]
