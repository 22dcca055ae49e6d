# CSMR0103 at 5:107
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv, partitions: {by: {gett: key, put: kye}, prefixes: [{prefix: a}], default: yes}}}
expose: [store]
