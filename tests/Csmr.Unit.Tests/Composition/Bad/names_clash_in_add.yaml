# CSMR1102 at 8:63
# CSMR1102 at 8:77
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: kv}}
compose:
  api: {add: [{from: a}, {from: b, only: [get], rename: {get: put}}, {from: b, only: [range]}]}
expose: [api]
