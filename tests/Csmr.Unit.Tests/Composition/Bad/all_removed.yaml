# CSMR1104 at 7:3
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {n: {machine: counter}}
compose:
  api: {remove: {from: n, operations: {add: "never", get: "never"}}}
expose: [api]
