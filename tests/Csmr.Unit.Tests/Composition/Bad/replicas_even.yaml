# CSMR1301 at 6:39
# CSMR1301 at 6:77
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: kv, replicas: 4}, b: {machine: log, f: 2, replicas: 3}}
expose: [a, b]
