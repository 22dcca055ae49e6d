# CSMR2016 at 6:17
apiVersion: csmr/v2
kind: Composition
metadata: {name: bad}
services: {locks: {machine: lock}, members: {machine: registry}}
expose: [locks, members]
