# CSMR1104 at 5:47
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {events: {machine: log, partitions: {hash: {groups: 2}}}}
expose: [events]
