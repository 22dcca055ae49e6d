# CSMR1304 at 10:48
# CSMR1305 at 11:49
# CSMR1306 at 12:34
# CSMR1306 at 13:34
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: [n1, n2, n3, n4]
services:
  a: {machine: kv, placement: {nodes: [n1, n2, n2]}}
  b: {machine: log, placement: {nodes: [n1, n2, n5]}}
  c: {machine: lock, placement: {nodes: [n1, n2]}}
  d: {machine: prng, placement: {nodes: [n1, n2, n3, n4]}}
expose: [a, b, c, d]
