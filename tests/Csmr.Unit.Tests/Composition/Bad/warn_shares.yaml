# CSMR2003 at 6:1
# CSMR2004 at 6:29
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: [n1, n2, n3, n4, n5, n6]
services:
  s0: {machine: kv, placement: {nodes: [n1, n2, n3]}}
  s1: {machine: log, placement: {nodes: [n1, n2, n3]}}
  s2: {machine: lock, placement: {nodes: [n1, n2, n3]}}
  s3: {machine: counter, placement: {nodes: [n1, n2, n3]}}
  s5: {machine: prng, placement: {nodes: [n3, n4, n5]}}
compose:
  api: {add: [{from: s0}, {from: s1}, {from: s2}, {from: s3, only: [add], rename: {add: hit}}, {from: s5, only: [next]}]}
expose: [api]
