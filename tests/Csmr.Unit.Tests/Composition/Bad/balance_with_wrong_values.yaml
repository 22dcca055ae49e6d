# CSMR0107 at 7:19
# CSMR0104 at 8:20
# CSMR0103 at 8:39
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
verify: {minutes: 0}
balance: {leaders: sprede, zones: {a: n1}}
services: {a: {machine: kv}}
expose: [a]
