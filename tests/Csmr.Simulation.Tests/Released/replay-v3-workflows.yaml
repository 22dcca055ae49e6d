# What WorkerReplay calls at level 9. The limits are small, so that the runs reach them.
apiVersion: csmr/v3
kind: Composition
metadata: {name: replay, version: 1}
services:
  flows: {machine: workflow, settings: {leaseSeconds: 3, keepSeconds: 20, historyBytesMax: 4096}}
expose: [flows]
