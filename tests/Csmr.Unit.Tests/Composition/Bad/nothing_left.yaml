# CSMR1104 at 9:3
# CSMR1003 at 9:46
# CSMR1003 at 9:51
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {log: {machine: counter}}
compose:
  api: {add: [{from: log, except: [add, get, set, increment]}]}
expose: [api]
