apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {store: {machine: log}}
