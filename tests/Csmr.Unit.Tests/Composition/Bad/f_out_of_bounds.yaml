# CSMR0107 at 6:15
# CSMR0107 at 7:32
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {f: -1}
services: {a: {machine: kv, f: 99}}
expose: [a]
