# CSMR1108 at 7:11
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {open: {machine: kv}, hidden: {machine: kv}}
expose: [open]
changes: [hidden]
