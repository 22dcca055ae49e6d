# CSMR2016 at 6:45
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {locks: {machine: lock}, members: {machine: registry}}
compose: {api: {add: [{from: locks}, {from: members}]}}
expose: [api]
