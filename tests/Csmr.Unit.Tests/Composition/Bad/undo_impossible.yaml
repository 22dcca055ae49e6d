# CSMR1019 at 14:29
apiVersion: csmr/v3
kind: Composition
metadata: {name: bad}
defaults: {onRefusal: undo}
services: {store: {machine: kv}, audit: {machine: log}}
compose:
  api:
    extend: store
    operations:
      put-after-truncate:
        in: {key: string, index: long}
        steps:
          - {id: cut, call: audit.truncate, with: {index: $in.index}}
          - {id: put, call: store.add, with: {key: $in.key, amount: $cut.start}}
        return: $put
      truncate-after-put:
        in: {key: string, index: long}
        steps:
          - {id: put, call: store.add, with: {key: $in.key, amount: 1}}
          - {id: cut, call: audit.truncate, with: {index: $in.index}}
        return: $put
expose: [api, audit]
