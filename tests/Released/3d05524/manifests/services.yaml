# One service of each shipped state machine, to try them. Several have the operations get, add and list: call these with their service.
apiVersion: csmr/v3
kind: Composition
metadata: {name: services}
services:
  store: {machine: kv}
  locks: {machine: lock}
  events: {machine: log}
  jobs: {machine: queue}
  plans: {machine: schedule}
  instances: {machine: registry}
  visits: {machine: counter}
  dice: {machine: prng}
expose: [store, locks, events, jobs, plans, instances, visits, dice]
