# Five replicas tolerate two failures (f: 2). Two of them only vote, so three replicas hold the state.
apiVersion: csmr/v3
kind: Composition
metadata: {name: witnesses, version: 1}
nodes: [a, b, c, d, e]
defaults: {f: 2}
services:
  counters: {machine: counter, witnesses: 2, placement: {nodes: [a, b, c, d, e]}}
  dice: {machine: prng, f: 0, durability: memory}
compose:
  api: {add: [{from: counters}, {from: dice}]}
expose: [api]
