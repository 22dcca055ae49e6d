# Service discovery: instances register their address while they run, and clients learn of each change.
apiVersion: csmr/v3
kind: Composition
metadata: {name: discovery, version: 1}

services:
  instances: {machine: registry, settings: {leaseSecondsDefault: 15}}
  arrivals: {machine: log}

compose:
  joining:
    extend: instances
    operations:
      join:
        summary: Registers an instance, and notes in the log that it has come.
        in: {key: string, value: json}
        steps:
          - {id: lease, call: instances.register, with: {key: $in.key, value: $in.value}}
          - {id: entry, call: arrivals.append, with: {entry: {joined: $in.key, token: $lease.token}}}
        return: {token: $lease.token, expiresAtMs: $lease.expiresAtMs}

      register: {remove: "use join"}

  api:
    add:
      - {from: joining}
      - {from: arrivals, only: [retrieve], rename: {retrieve: arrivals}}

expose: [api]
