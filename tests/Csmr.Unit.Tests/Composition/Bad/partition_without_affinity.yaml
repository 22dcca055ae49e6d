# CSMR1205 at 13:17
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services: {a: {machine: lock}, b: {machine: lock}, c: {machine: kv, partitions: {by: {get: key}, hash: {groups: 2}}}}
compose:
  locks:
    partition:
      by: {acquire: key}
      ranges: [{to: n, service: a}, {from: n, service: b}]
  logs:
    partition:
      by: {put: name}
      ranges: [{to: n, service: named-a}, {from: n, service: named-b}]
  named-a: {extend: a, operations: {put: {in: {name: string, lock: string}, steps: [{call: a.query, with: {key: $in.lock}}], return: $in.name}}}
  named-b: {extend: b, operations: {put: {in: {name: string, lock: string}, steps: [{call: b.query, with: {key: $in.lock}}], return: $in.name}}}
expose: [locks, logs, c]
