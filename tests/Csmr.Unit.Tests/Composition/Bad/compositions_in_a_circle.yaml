# CSMR1101 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  a: {add: [{from: b}]}
  b: {add: [{from: c}]}
  c: {add: [{from: a}, {from: store}]}
expose: [a]
