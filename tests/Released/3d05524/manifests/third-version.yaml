apiVersion: csmr/v3
kind: Composition
metadata: {name: third, version: 1}
services:
  store: {machine: kv}
  jobs: {machine: queue, settings: {attemptsMax: 1, jobsMax: 2}, partitions: {hash: {buckets: 16, groups: 2}}}
expose: [store, jobs]
