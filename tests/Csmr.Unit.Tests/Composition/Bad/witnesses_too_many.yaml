# CSMR1302 at 6:40
# CSMR1302 at 6:79
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv, witnesses: 2}, b: {machine: log, f: 0, witnesses: 1}}
expose: [a, b]
