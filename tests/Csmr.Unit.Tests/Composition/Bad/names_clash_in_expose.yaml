# CSMR1102 at 6:13
apiVersion: csmr/v1
kind: Composition
metadata: {name: bad}
services: {a: {machine: lock}, b: {machine: lock}}
expose: [a, b]
