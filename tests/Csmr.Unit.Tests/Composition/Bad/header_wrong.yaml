# CSMR0104 at 3:13
# CSMR0104 at 4:7
apiVersion: csmr/v9
kind: Deployment
metadata: {name: bad}
services: {store: {machine: kv}}
expose: [store]
