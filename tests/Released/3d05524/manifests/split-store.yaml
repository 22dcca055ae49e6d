apiVersion: csmr/v3
kind: Composition
metadata: {name: split}
services:
  store: {machine: kv, partitions: {hash: {groups: 2}}, spares: 1}
  other: {machine: kv}
  split-jobs: {machine: queue, settings: {attemptsMax: 1}}
  split-cron: {machine: schedule}
compose:
  api: {add: [{from: store}, {from: split-jobs}, {from: split-cron}]}
expose: [api]
changes: [store]
