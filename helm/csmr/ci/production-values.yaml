# A database of one's own, one replica a host and zone, a manifest of one's own.
image:
  repository: registry.example.com/csmr-orleans
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullSecrets: [registry]
manifest:
  text: |
    apiVersion: csmr/v3
    kind: Composition
    metadata: {name: orders, version: 3}
    include: [stock.yaml]
    services:
      orders: {machine: kv, partitions: {hash: {buckets: 16, groups: 2}}}
      locks: {machine: lock}
    expose: [orders, locks, stock]
  files:
    stock.yaml: |
      apiVersion: csmr/v3
      kind: Composition
      metadata: {name: stock}
      services:
        stock: {machine: log}
      expose: [stock]
postgres:
  existingSecret: membership-database
replica:
  storageSize: 100Gi
  storageClass: fast
  snapshotJournalMib: 256
  spreadOverHosts: required
  spreadOverZones: required
  priorityClassName: stateful
  nodeSelector: {disk: local}
  tolerations:
    - {key: dedicated, operator: Equal, value: csmr, effect: NoSchedule}
  podAnnotations: {example.com/team: storage}
  accessMode: ReadWriteOncePod
  extraArgs: [--checkpoint-days=30]
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 8Gi}
gateway:
  count: 3
  extraEnv:
    - {name: DOTNET_gcServer, value: "1"}
  ingress:
    enabled: true
    className: internal
    hosts: [csmr.example.com]
    tlsSecret: csmr-tls
    annotations: {example.com/timeout: "70"}
  autoscaling: {enabled: true, min: 3, max: 9, cpuPercent: 60}
networkPolicy:
  callers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}
  orleansClients:
    - podSelector: {matchLabels: {app: shop}}
  postgres:
    - ipBlock: {cidr: 10.20.0.0/24}
  postgresPort: 6432
rest: {bodyKib: 4096, requestsAtOnce: 2000, connections: 5000}
upkeep: {balance: true, verifyMinutes: 10}
backup: {enabled: true}
tls: {siloSecret: silo-certificate}
access: {secret: access}
