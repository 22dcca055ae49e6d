# CSMR0105 at 8:3
# CSMR0105 at 9:3
# CSMR0105 at 10:10
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  Store: {machine: kv}
  my_log: {machine: log}
expose: [Store]
