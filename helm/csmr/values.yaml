# The values of the chart. README.md lists them, and values.schema.json has their types. A test keeps the three equal.

# -- The first part of all names. Default: the release's name, followed by `-csmr` if that is not in it.
fullnameOverride: ""

# -- The cluster's name. Default: the namespace and the first part of all names. Never change it: the volumes belong to the cluster of this name.
clusterName: ""

image:
  # -- The image for all pods. Build it with the `Dockerfile`.
  repository: csmr-orleans
  # -- The image's tag. Default: the chart's `appVersion`.
  tag: ""
  # -- The image's digest (`sha256:…`). If it is given, the tag does not count.
  digest: ""
  # -- When Kubernetes pulls the image.
  pullPolicy: IfNotPresent
  # -- The names of the secrets with which it pulls the image.
  pullSecrets: []

application:
  # -- Your program, which calls `builder.AddCsmr()`, such as `[dotnet, Bank.dll]`. The gateway pods run it. Default: they run the server of CSMR.
  command: []
  # -- Its folder in the image.
  folder: /machines
  # -- The files with its entities, in that folder. The chart adds them to `manifest.text` as `assemblies`.
  assemblies: []
  # -- The port of its routes. The Ingress leads here. 0: it has no routes.
  port: 8000
  # -- Who may call its routes, besides `networkPolicy.callers`, in the same form. These callers do not reach the console.
  callers: []
  service:
    # -- The type of the service for its routes.
    type: ClusterIP
    # -- Its port.
    port: 80
    # -- Its annotations.
    annotations: {}

manifest:
  # -- The composition (`--set-file manifest.text=orders.yaml`). Without `nodes`, the chart fills in the replica pods.
  text: |
    apiVersion: csmr/v3
    kind: Composition
    metadata: {name: store, version: 1}
    defaults: {f: 1}
    services:
      store: {machine: kv}
      locks: {machine: lock}
    expose: [store, locks]
  # -- Other files that the composition includes: the name and the text of each.
  files: {}
  # -- A ConfigMap of your own with the composition, instead of `text` and `files`. List the replica pods under its `nodes`.
  existingConfigMap: ""
  # -- The key in that ConfigMap.
  key: manifest.yaml
  # -- For `helm template` and kubectl, which run no hooks. Helm does not check the composition then, and cannot roll back to an earlier one.
  withoutHooks: false

membership:
  # -- The place of the list of servers: `seeds` or `postgres`. `auto`: seeds in a new installation, unless `postgres` names a secret.
  kind: auto
  # -- The number of seeds: 1, 3 or 5. They are the first replica pods. `auto`: 3, or 1 if `helm install` makes fewer than three pods.
  seeds: auto

upkeep:
  # -- Whether the cluster replaces lost replicas, and spreads them over pods and zones. `balance` in the composition sets the details. `auto`: yes in a new installation.
  balance: auto
  # -- The minutes between two comparisons of a group's replicas, if the composition has no `verify`. 0: never. `auto`: what the pods have been given, or 10.
  verifyMinutes: auto

backup:
  # -- Whether a pod makes backups. It has the settings of a gateway pod. `auto`: yes in a new installation, or if `to` is given.
  enabled: auto
  # -- A bucket for them: `s3://BUCKET/PREFIX`. Default: a volume, which stays after `helm uninstall`.
  to: ""
  # -- A cron expression, in UTC.
  schedule: "0 * * * *"
  # -- The number of backups that stay, the newest. 0: all.
  kept: 48
  # -- The size of the volume.
  storageSize: 20Gi
  # -- Its storage class. Default: that of the Kubernetes cluster. Fixed after installation.
  storageClass: ""
  # -- A claim of your own, instead of that volume.
  existingClaim: ""
  # -- The backup that a cluster without data restores at its start: `latest`, a backup's name, or the folder of another cluster's backups. Default: none.
  restoreFrom: ""
  s3:
    # -- The address of the service, such as `https://s3.example.com`. Default: Amazon S3.
    endpoint: ""
    # -- The bucket's region.
    region: ""
    # -- A secret with the file of keys (`docs/operate/backups.md`). Default: Amazon's SDK looks for keys as usual.
    secret: ""
    # -- The key in that secret.
    key: credentials
    # -- A service account of your own for the pod, which your cloud gives access to the bucket, instead of `secret`.
    serviceAccount: ""

postgres:
  # -- A secret with the connection string of a PostgreSQL database for the list of servers. Without it, `membership.kind: postgres` installs a small PostgreSQL for trials.
  existingSecret: ""
  # -- The key in that secret. The value looks like `Host=…;Username=…;Password=…;Database=…;SSL Mode=VerifyFull`. Without `SSL Mode`, the connection is encrypted only if the database offers TLS.
  connectionKey: connection-string
  trial:
    # -- The image of the PostgreSQL for trials.
    image: docker.io/library/postgres:17-alpine
    # -- A secret with the keys `password` and `connection-string` for it. Default: the chart makes one.
    existingSecret: ""
    # -- The size of its volume. `helm uninstall` deletes this volume.
    storageSize: 1Gi
    # -- The storage class of its volume. Default: that of the Kubernetes cluster.
    storageClass: ""
    # -- Its requests and limits.
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 256Mi}

replica:
  # -- The number of replica pods: at least the number of replicas of the largest group (2f + 1).
  count: 3
  # -- The size of each pod's volume, for logs, snapshots and checkpoints. Fixed after installation: `docs/operate/kubernetes.md`, *Repair*.
  storageSize: 10Gi
  # -- The storage class of the volumes. It must keep flushed data over a power loss. Default: that of the Kubernetes cluster. Fixed after installation.
  storageClass: ""
  # -- `ReadWriteOnce`: one host can use a volume. `ReadWriteOncePod`: one pod can (Kubernetes 1.29, and a driver that supports it). Fixed after installation.
  accessMode: ReadWriteOnce
  # -- The log in MiB that a replica keeps, at least, before it writes a snapshot.
  snapshotJournalMib: 64
  # -- When a replica moves its state from memory to the volume: `auto`, `always` or `never` (`docs/operate/sizing.md`).
  stateOnDisk: auto
  # -- The number of checkpoints that a pod keeps, the newest. 0: all, until the volume is full.
  checkpointsKept: 0
  # -- The time in seconds for a start: waiting for the seeds or the database, and reading the log. After that Kubernetes starts the pod again.
  startupSeconds: 3600
  # -- The time in seconds for which a stopping pod goes on, at most, until its groups have a majority without it.
  drainSeconds: 60
  # -- The time in seconds for which a new pod must be ready before an update replaces the next one.
  minReadySeconds: 10
  # -- `required`: each replica pod needs a host of its own. `preferred`: pods share a host if there are too few. Use `required` if you have enough hosts.
  spreadOverHosts: preferred
  # -- `required`, `preferred` or `off`: replica pods are spread evenly over zones. With `upkeep.balance`, so are the replicas of each group. With `off`, the pods do not read their zones.
  spreadOverZones: preferred
  # -- The requests and limits of each pod. Set no limit for cpu: a limited replica loses elections and flushes late.
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  # -- Labels of the hosts on which the pods may run.
  nodeSelector: {}
  # -- Taints that the pods tolerate.
  tolerations: []
  # -- The priority class of the pods.
  priorityClassName: ""
  # -- Other labels of the pods.
  podLabels: {}
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Other flags of the server (`docs/operate/configuration.md`), such as `--checkpoint-days=30`.
  extraArgs: []
  # -- Other environment variables: a list with `name` and `value`, or `valueFrom`.
  extraEnv: []
  # -- Other volumes of the pods.
  extraVolumes: []
  # -- The paths at which they are mounted.
  extraVolumeMounts: []

gateway:
  # -- The number of gateway pods, if `autoscaling` is off.
  count: 2
  # -- The time in seconds for which a stopping pod goes on serving. It must be longer than load balancers need to notice.
  drainSeconds: 15
  # -- The time in seconds for a start.
  startupSeconds: 600
  # -- The port of the pods and of their service for the SDKs of Durable Task, such as 4001; 0 for none. It has the TLS, the access file and the callers of REST.
  workflowPort: 0
  # -- The requests and limits of each pod.
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 1Gi}
  # -- Labels of the hosts on which the pods may run.
  nodeSelector: {}
  # -- Taints that the pods tolerate.
  tolerations: []
  # -- The priority class of the pods.
  priorityClassName: ""
  # -- Other labels of the pods.
  podLabels: {}
  # -- Annotations of the pods.
  podAnnotations: {}
  # -- Other flags of the server (`docs/operate/configuration.md`).
  extraArgs: []
  # -- Other environment variables: a list with `name` and `value`, or `valueFrom`.
  extraEnv: []
  # -- Other volumes of the pods.
  extraVolumes: []
  # -- The paths at which they are mounted.
  extraVolumeMounts: []
  service:
    # -- The type of the service for REST. For `LoadBalancer` and `NodePort`, list the callers in `networkPolicy.callers`.
    type: ClusterIP
    # -- Its port.
    port: 80
    # -- Its annotations.
    annotations: {}
  ingress:
    # -- Whether the chart makes an Ingress. Allow its controller in `networkPolicy.callers`.
    enabled: false
    # -- Its class.
    className: ""
    # -- Its annotations.
    annotations: {}
    # -- Its host names.
    hosts: []
    # -- The secret with the certificate for these names.
    tlsSecret: ""
  autoscaling:
    # -- Whether the number of gateway pods follows their load.
    enabled: false
    # -- The smallest number of pods.
    min: 2
    # -- The largest number of pods.
    max: 6
    # -- The wanted load, in percent of the requested cpu.
    cpuPercent: 70

securityContext:
  # -- The security context of the pods, in place of the chart's: user and group 1654, and seccomp. On OpenShift, give `{runAsNonRoot: true}`.
  pod: {}
  # -- The security context of their containers, in place of the chart's: a read-only root, and no capabilities.
  container: {}

tls:
  # -- Whether the servers use TLS among each other, with a certificate that the chart provides. `false` opens their ports to each pod that the network policy lets in. `auto`: yes in a new installation.
  betweenServers: auto
  # -- Whether REST uses TLS, with a certificate that the chart provides.
  rest: false
  # -- The days for which the chart signs that certificate, anew at each upgrade. macOS and iOS accept 825 at most. 0: once, for ten years.
  restDays: 0
  # -- An issuer of cert-manager for these certificates. It must put `ca.crt` into the secret. Default: the chart signs them with an authority of its own, for ten years.
  issuer: ""
  # -- `Issuer` or `ClusterIssuer`.
  issuerKind: Issuer
  # -- Whether the chart makes that issuer, with an authority for this release alone.
  createIssuer: false
  # -- A secret with your own certificate for REST: `tls.crt`, `tls.key`, and for `helm test` its authority `ca.crt`. The certificate needs the name of the gateways' service.
  secret: ""
  # -- A secret with your own certificate that the servers show each other: `tls.crt` with the name `silo.` and the cluster's name, `tls.key`, `ca.crt`.
  siloSecret: ""

access:
  # -- A secret with the access file (`docs/operate/security.md`), and with the file of token keys if it names one. Default: the chart makes one, and puts its keys into the secret `RELEASE-csmr-keys`. Token keys at an address need `networkPolicy.egress`.
  secret: ""
  # -- The key of the access file in that secret.
  key: access.yaml
  # -- Further grants for the chart's key `admin`: the generated reads of entities that it may call, such as `accounts.read-account`.
  grants: []
  # -- `true`: without `secret`, everybody who reaches REST may do everything. `auto`: not in a new installation.
  open: auto
  # -- The requests of one client in a second. More get 429. 0: no limit.
  requestsPerSecond: 0
  # -- A file for administration and refused calls, on a volume of the pods (`extraVolumes`). Default: the log.
  audit: ""

rest:
  # -- The largest body of a request in KiB, up to 16384. 0: the server's default (1024). Larger values of `kv` also need `valueBytesMax` in the composition.
  bodyKib: 0
  # -- The requests that a pod serves at the same time. More get 429. 0: the server's default (4096).
  requestsAtOnce: 0
  # -- The open connections to a pod's REST interface. 0: the server's default (10000).
  connections: 0
  # -- The host names that callers may use, such as `api.example.com` or `*.example.com`. Others get 403. The chart adds those of the gateways' service and of `gateway.ingress.hosts`. Default: every name.
  hosts: []

metrics:
  # -- The pods that may read the metrics of all pods (`GET /metrics`): a list of NetworkPolicy peers. Default: callers of the REST interface may read those of the gateways.
  scrapers: []
  serviceMonitor:
    # -- Whether the chart makes a ServiceMonitor for the Prometheus operator. Give `metrics.scrapers` too, or the network policy keeps Prometheus from the replicas.
    enabled: false
    # -- The time between two reads.
    interval: 15s
    # -- Other labels, by which the operator finds it.
    labels: {}
    # -- A secret with the API key of Prometheus, if you give `access.secret`. Its principal needs `administer: [metrics]`.
    keySecret: ""
    # -- The key in that secret.
    keyName: key
  dashboard:
    # -- Whether the chart makes a ConfigMap with a Grafana dashboard.
    enabled: false
    # -- Its labels, by which Grafana finds it.
    labels:
      grafana_dashboard: "1"
  alerts:
    # -- Whether the chart makes a PrometheusRule with the alerts of `docs/operate/metrics.md`.
    enabled: false
    # -- Other labels, by which the operator finds it.
    labels: {}

traces:
  # -- The collector that gets traces by OTLP over gRPC, such as `http://collector.monitoring:4317`. Default: none.
  otlp: ""
  # -- The calls out of a hundred that are traced, of those that bring no trace of their own.
  percent: 1

networkPolicy:
  # -- Whether the pods' traffic is limited to what they need.
  enabled: true
  # -- The callers of the REST interface: a list of NetworkPolicy peers. Default: all pods of the namespace, and no calls through an Ingress, LoadBalancer or NodePort.
  callers: []
  # -- The pods that may connect as Orleans clients, which can call everything: a list of NetworkPolicy peers. Default: none.
  orleansClients: []
  # -- The place of the database: a list of NetworkPolicy peers. Default: any address, at `postgresPort`. Not needed for the PostgreSQL for trials.
  postgres: []
  # -- The database's port.
  postgresPort: 5432
  # -- Where replica pods reach the Kubernetes API to read their zones: a list of NetworkPolicy egress rules. Default: any address, at the ports 443, 6443 and 8443.
  kubernetesApi: []
  # -- Other addresses that the pods may reach: a list of NetworkPolicy egress rules. Token keys at an address need `- ports: [{protocol: TCP, port: 443}]`, with or without `to`.
  egress: []

upgrade:
  # -- The hours after which an upgrade is finished without a command, counted from the stop of the last old pod: a number, or `never`. Default: 24.
  finishHours: ""

checks:
  # -- Annotations of the pods that check an upgrade, and of the pod of `helm test`. These pods get the tolerations of replicas and gateways, and the gateways' node selector, or else the replicas'.
  podAnnotations: {}
  # -- Other labels of these pods.
  podLabels: {}
  # -- A secret with an API key for scaling down, if you give `access.secret`. Its principal needs `administer: [members]`, or `[status]` without `upkeep.balance`.
  keySecret: ""
  # -- The key in that secret.
  keyName: key
  # -- Takes replica pods away although they may have replicas: the number of the revision in which to do so, or `always`.
  skipScaleDown: ""
  # -- Replaces replica pods although another one is not ready: the number of the revision in which to do so, or `always`.
  skipMissingPods: ""
  # -- Upgrades although kubectl has changed a count or an image, for Helm 4 with `--force-conflicts`: the number of the revision in which to do so, or `always`.
  skipConflicts: ""

# -- The log level: `quiet` (warnings, and events such as a new leader), `warning`, `information` or `debug`.
log: quiet

# -- `line`, or `json` for one JSON object a line.
logFormat: line
