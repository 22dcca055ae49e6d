# CSMR1105 at 26:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
compose:
  c0: {add: [{from: store}]}
  c1: {add: [{from: c0}]}
  c2: {add: [{from: c1}]}
  c3: {add: [{from: c2}]}
  c4: {add: [{from: c3}]}
  c5: {add: [{from: c4}]}
  c6: {add: [{from: c5}]}
  c7: {add: [{from: c6}]}
  c8: {add: [{from: c7}]}
  c9: {add: [{from: c8}]}
  c10: {add: [{from: c9}]}
  c11: {add: [{from: c10}]}
  c12: {add: [{from: c11}]}
  c13: {add: [{from: c12}]}
  c14: {add: [{from: c13}]}
  c15: {add: [{from: c14}]}
  c16: {add: [{from: c15}]}
  c17: {add: [{from: c16}]}
  c18: {add: [{from: c17}]}
  c19: {add: [{from: c18}]}
expose: [c19]
