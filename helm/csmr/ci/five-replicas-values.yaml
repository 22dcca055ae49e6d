# Groups of five that bear the loss of two, and groups of three spread over the same five pods.
fullnameOverride: five
replica: {count: 5, spreadOverZones: "off"}
manifest:
  text: |
    apiVersion: csmr/v3
    kind: Composition
    metadata: {name: five}
    defaults: {f: 2}
    nodes: [five-replica-0, five-replica-1, five-replica-2, five-replica-3, five-replica-4]
    services:
      accounts: {machine: kv, witnesses: 1}
      audit: {machine: log, f: 1}
    expose: [accounts, audit]
gateway: {count: 1}
membership: {kind: postgres}
upkeep: {balance: false, verifyMinutes: 0}
backup: {enabled: false}
tls: {siloSecret: silo-certificate}
access: {secret: access}
