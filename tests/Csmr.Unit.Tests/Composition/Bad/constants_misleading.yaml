# CSMR2011 at 14:50
# CSMR2008 at 15:51
# CSMR2008 at 20:84
# CSMR2008 at 21:84
# CSMR2008 at 22:85
# CSMR2008 at 22:92
# CSMR2008 at 22:98
# CSMR2008 at 22:102
# CSMR2008 at 22:106
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv, settings: {valueBytesMax: 67108864}}
  queue: {machine: queue, settings: {attemptsMax: 007}}
compose:
  api:
    extend: store
    operations:
      a: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: 01234}}]}
      b: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: +4712345678}}]}
      c: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: [1_000, 0x1F, -0, no, On]}}]}
      d: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: ["01234", "no", 1e3, 10.0.0.1, 2026-12-22, 12:30, 1.50]}}]}
expose: [api, queue]
