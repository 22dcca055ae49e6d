apiVersion: csmr/v3
kind: Composition
metadata: {name: daily}
services:
  store: {machine: kv, partitions: {hash: {groups: 3}}, spares: 1, settings: {valueBytesMax: 2000}}
  jobs: {machine: queue}
  cron: {machine: schedule}
compose:
  guarded:
    extend: store
    operations:
      check-pin:
        in: {pin: json}
        steps: [{id: stored, call: store.get, with: {key: pin}, require: {equals: [$stored.value, $in.pin]}}]
        return: {ok: true}
expose: [guarded, jobs, cron]
changes: [store]
