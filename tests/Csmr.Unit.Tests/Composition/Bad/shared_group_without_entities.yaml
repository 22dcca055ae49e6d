# CSMR1315 at 5:41
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {audit: {machine: log, group: books}}
expose: [audit]
