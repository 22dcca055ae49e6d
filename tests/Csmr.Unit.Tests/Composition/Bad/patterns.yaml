# CSMR2007 at 11:59
# CSMR2007 at 11:75
# CSMR2007 at 14:31
# CSMR2007 at 14:59
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  early: {machine: kv}
  late: {machine: kv}
  regions: {machine: kv, partitions: {prefixes: [{prefix: eu/*}, {prefix: ^us/}, {prefix: 'asia/*'}], default: true}}
compose:
  names:
    partition: {ranges: [{to: m*, service: early}, {from: m*, service: late}]}
  others: {add: [{from: regions, rename: {get: get-region, put: put-region, delete: delete-region, cas: cas-region, add: add-region}}]}
expose: [names, others]
