# CSMR1305 at 5:57
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv, placement: {nodes: [n1, n2, n9]}}}
expose: [a]
