# The sample's state machine as a service. Build the sample first.
apiVersion: csmr/v3
kind: Composition
metadata: {name: votes}
assemblies: [../../artifacts/bin/Csmr.Sample.Counter/release/Csmr.Sample.Counter.dll]
services:
  votes: {machine: tally, settings: {cap: 1000}}
expose: [votes]
