# What the replays of ReleasedReplayTests call at level 9, beside replay-v3.yaml: operations in C#, messages, an index and workflows.
apiVersion: csmr/v3
kind: Composition
metadata: {name: replay, version: 1}
assemblies: [../../Released/6d02eb8/manifests/Stored.dll]
services:
  wallets: {machine: wallet, partitions: {hash: {buckets: 16, groups: 2}}}
  statements: {machine: statement}
  jobs: {machine: queue, settings: {attemptsMax: 2, jobsMax: 2, deadMax: 1}}
  flows: {machine: workflow, calls: [till]}
expose: [till, wallets, statements, jobs, flows]
