# CSMR1307 at 10:31
# CSMR1308 at 10:63
# CSMR1308 at 11:47
# CSMR1307 at 12:36
# CSMR1102 at 13:16
apiVersion: csmr/v1
kind: Composition
metadata: {name: bad}
services:
  a: {machine: kv, settings: {valueBytesMx: 1, valueBytesMax: 0}}
  b: {machine: log, settings: {entryBytesMax: many}}
  c: {machine: counter, settings: {size: 1}}
expose: [a, b, c]
