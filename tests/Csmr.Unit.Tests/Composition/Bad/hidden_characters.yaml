# CSMR2010 at 12:28
# CSMR2010 at 14:24
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
services:
  store: {machine: kv}
compose:
  api:
    extend: store
    operations:
      put: {summary: "Marksa key.", steps: [{call: store.put}]}
      get: {summary: "No break: good", steps: [{call: store.get}]}
      delete: {remove:  gone}
expose: [api]
