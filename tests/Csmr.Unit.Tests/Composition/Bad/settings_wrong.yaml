# CSMR1307 at 9:31
# CSMR1308 at 9:63
# CSMR1308 at 10:47
# CSMR1307 at 11:36
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  a: {machine: kv, settings: {valueBytesMx: 1, valueBytesMax: 0}}
  b: {machine: log, settings: {entryBytesMax: many}}
  c: {machine: counter, settings: {size: 1}}
expose: [a, b, c]
