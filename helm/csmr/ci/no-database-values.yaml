# Everything that a new installation gets, said in full: for Argo CD and 'helm template', which cannot see the cluster.
membership: {kind: seeds}
tls: {betweenServers: true, issuer: internal, issuerKind: ClusterIssuer, rest: true}
access: {secret: access}
backup:
  to: s3://backups/csmr
  restoreFrom: latest
  s3: {endpoint: "https://s3.example.com:9000", secret: bucket-keys}
replica: {count: 5, spreadOverHosts: required, podLabels: {team: storage}}
gateway: {podLabels: {team: storage}}
metrics:
  scrapers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  serviceMonitor: {enabled: true, keySecret: metrics-key}
