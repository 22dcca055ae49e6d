# CSMR1108 at 7:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {events: {machine: log}}
expose: [events]
changes: [events]
