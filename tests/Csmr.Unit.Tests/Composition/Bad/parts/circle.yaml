apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
include: [../include_circle.yaml]
services: {other: {machine: log}}
