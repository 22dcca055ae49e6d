# CSMR1303 at 7:12
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
nodes: [n1, n2, n3]
defaults: {f: 2}
services: {a: {machine: kv}}
expose: [a]
