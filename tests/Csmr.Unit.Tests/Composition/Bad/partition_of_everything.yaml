# CSMR1104 at 12:16
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: log}, b: {machine: log}}
compose:
  logs:
    extend: a
    operations:
      add: {in: {name: string, entry: json}, steps: [{call: a.append}], return: $in.name}
  store:
    partition: {ranges: [{to: n, service: a}, {from: n, service: b}]}
expose: [store, logs]
