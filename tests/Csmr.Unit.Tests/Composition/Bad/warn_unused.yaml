# CSMR2002 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: log}}
compose:
  spare: {add: [{from: b}]}
expose: [a]
