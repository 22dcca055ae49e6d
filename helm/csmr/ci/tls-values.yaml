# TLS everywhere, an access file with token keys at an address, and metrics for who has a key.
tls:
  secret: rest-certificate
  siloSecret: silo-certificate
access:
  secret: access
  key: rules.yaml
  requestsPerSecond: 500
  audit: /var/log/csmr/audit.log
replica: &audited
  extraVolumes: [{name: audit, emptyDir: {sizeLimit: 1Gi}}]
  extraVolumeMounts: [{name: audit, mountPath: /var/log/csmr}]
gateway: *audited
metrics:
  scrapers:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  serviceMonitor: {enabled: true, interval: 30s, labels: {release: prometheus}, keySecret: metrics-key}
  dashboard: {enabled: true}
  alerts: {enabled: true, labels: {release: prometheus}}
traces:
  otlp: http://collector.monitoring:4317
  percent: 5
networkPolicy:
  egress:
    - {to: [{ipBlock: {cidr: 10.30.0.0/16}}], ports: [{protocol: TCP, port: 443}]}
logFormat: json
membership: {kind: postgres}
upkeep: {balance: false, verifyMinutes: 0}
backup: {enabled: false}
