# CSMR1314 at 5:42
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {audit: {machine: log, calls: [audit]}}
expose: [audit]
