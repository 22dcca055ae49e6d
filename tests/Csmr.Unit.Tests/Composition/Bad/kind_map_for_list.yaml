# CSMR0103 at 6:9
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: kv}}
expose: {store: true}
