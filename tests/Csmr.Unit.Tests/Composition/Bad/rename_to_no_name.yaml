# CSMR1003 at 10:39
# CSMR0108 at 10:47
# CSMR0105 at 10:80
# CSMR1003 at 10:87
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: lock}}
compose:
  api: {add: [{from: a, only: [check, chekc], except: [query], rename: {check: Check, gone: here}}]}
expose: [api]
