apiVersion: csmr/v3
kind: Composition
metadata: {name: audited}
defaults: {f: 0}
services: {store: {machine: kv}, spare: {machine: kv}, events: {machine: log}}
compose:
  api:
    extend: store
    operations:
      record:
        in: {key: string, value: string}
        steps:
          - {id: put, call: store.put, with: {key: $in.key, value: $in.value}}
          - {id: note, call: events.append, with: {entry: $in.value}}
        return: {version: $put.version}
      record-some:
        in: {key: string, value: string, noted: bool}
        steps:
          - {id: put, call: store.put, with: {key: $in.key, value: $in.value}}
          - {id: note, call: events.append, with: {entry: $in.value}, when: $in.noted}
        return: {version: $put.version}
expose: [api]
