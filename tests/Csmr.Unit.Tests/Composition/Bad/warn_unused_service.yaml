# CSMR2001 at 5:30
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv}, b: {machine: log}}
expose: [a]
