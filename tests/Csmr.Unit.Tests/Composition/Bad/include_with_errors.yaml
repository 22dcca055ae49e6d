# CSMR0102 at parts/wrong.yaml:1:1
# CSMR1002 at parts/wrong.yaml:2:29
# CSMR1104 at parts/wrong.yaml:3:11
# CSMR1003 at parts/wrong.yaml:3:42
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [parts/wrong.yaml]
services: {store: {machine: kv}}
expose: [store]
