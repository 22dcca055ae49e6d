---
# Source: csmr/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: csmr-replica
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: replica
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: replica
  policyTypes: [Ingress, Egress]
  ingress:
    # Silos among each other. Probes come from the host, which network policies let through.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      ports:
        - {protocol: TCP, port: silo}
    # The pod of 'helm test' asks each replica pod whether it is ready.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: test
      ports:
        - {protocol: TCP, port: probes}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      ports:
        # By number: some network plugins look a name up among all pods of the cluster, and another application may mean another port by it.
        - {protocol: TCP, port: 11111}
    # DNS. The pods of OpenShift's listen at 5353, and policies see the pod's port.
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
    - ports:
        - {protocol: TCP, port: 5432}
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: postgres
---
# Source: csmr/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: csmr-gateway
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: gateway
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: gateway
  policyTypes: [Ingress, Egress]
  ingress:
    # Silos among each other. Probes come from the host, which network policies let through.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      ports:
        - {protocol: TCP, port: silo}
    - from:
        - podSelector: {}
      ports:
        - {protocol: TCP, port: http}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      ports:
        # By number: some network plugins look a name up among all pods of the cluster, and another application may mean another port by it.
        - {protocol: TCP, port: 11111}
    # DNS. The pods of OpenShift's listen at 5353, and policies see the pod's port.
    - ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
        - {protocol: UDP, port: 5353}
        - {protocol: TCP, port: 5353}
    - ports:
        - {protocol: TCP, port: 5432}
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: postgres
---
# Source: csmr/templates/postgres-trial.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: csmr-postgres
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: postgres
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: postgres
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      ports:
        - {protocol: TCP, port: postgres}
---
# Source: csmr/templates/gateway.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: csmr-gateway
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: gateway
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: gateway
---
# Source: csmr/templates/replica.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: csmr-replica
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: replica
spec:
  # One at a time, whatever the number of pods: a group of three on five pods still has its majority.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: replica
---
# Source: csmr/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "csmr"
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
automountServiceAccountToken: false
---
# Source: csmr/templates/manifest.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "csmr-manifest-9df8766af9"
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    # Pods that still run with it find it after an upgrade.
    helm.sh/resource-policy: keep
immutable: true
data:
  manifest.yaml: "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: store, version: 1}\ndefaults: {f: 1}\nservices:\n  store: {machine: kv}\n  locks: {machine: lock}\nexpose: [store, locks]\nnodes: [csmr-replica-0, csmr-replica-1, csmr-replica-2]\n"
---
# Source: csmr/templates/gateway.yaml
apiVersion: v1
kind: Service
metadata:
  name: csmr-gateway
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: gateway
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/component: gateway
  ports:
    - {name: http, port: 80, targetPort: http, protocol: TCP, appProtocol: http}
---
# Source: csmr/templates/postgres-trial.yaml
apiVersion: v1
kind: Service
metadata:
  name: csmr-postgres
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: postgres
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/component: postgres
  ports:
    - {name: postgres, port: 5432, targetPort: postgres, protocol: TCP}
---
# Source: csmr/templates/replica.yaml
apiVersion: v1
kind: Service
metadata:
  name: csmr-replica
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: replica
spec:
  # Gives the pods stable names, also before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/component: replica
  ports:
    - {name: http, port: 8080, targetPort: http, protocol: TCP}
    - {name: silo, port: 11111, targetPort: silo, protocol: TCP}
    - {name: orleans, port: 30000, targetPort: orleans, protocol: TCP}
---
# Source: csmr/templates/gateway.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: csmr-gateway
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: gateway
spec:
  replicas: 2
  revisionHistoryLimit: 5
  # A new pod is ready when every group answers it: one with a composition that the replicas do not have yet waits, and the old ones serve.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csmr
        app.kubernetes.io/instance: "csmr"
        app.kubernetes.io/component: gateway
    spec:
      serviceAccountName: "csmr"
      automountServiceAccountToken: false
      enableServiceLinks: false
      
      # The drain, and what the stop itself is allowed.
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: gateway
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: check-manifest
          image: "csmr-orleans:1.4.0"
          imagePullPolicy: IfNotPresent
          command: [/app/csmr]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          args: [check, /etc/csmr/manifest.yaml, --nodes, "csmr-replica-0,csmr-replica-1,csmr-replica-2"]
          volumeMounts:
            - {name: manifest, mountPath: /etc/csmr, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: gateway
          image: "csmr-orleans:1.4.0"
          imagePullPolicy: IfNotPresent
          command: [/app/Csmr.Server]
          args:
            - --role=gateway
            - --name=$(POD_NAME)
            - --cluster=csmr-csmr
            - --manifest=/etc/csmr/manifest.yaml
            - --clustering=postgres
            - --postgres-file=/etc/csmr-postgres/connection-string
            - --verify-minutes=10
            - --advertise=$(POD_IP)
            - --silo-port=11111
            - --gateway-port=30000
            - --urls=http://*:8080;http://*:8081
            - --silo-tls=/etc/csmr-silo-tls
            - --access=/etc/csmr-access/access.yaml
            - --log=quiet
            - --startup-seconds=600
            - --drain-seconds=15
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
            - {name: probes, containerPort: 8081, protocol: TCP}
            - {name: silo, containerPort: 11111, protocol: TCP}
            - {name: orleans, containerPort: 30000, protocol: TCP}
          startupProbe:
            httpGet: {path: /health/live, port: probes, scheme: HTTP}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /health/live, port: probes, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: probes, scheme: HTTP}
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            limits:
              memory: "1Gi"
            requests:
              cpu: "250m"
              memory: "256Mi"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: manifest, mountPath: /etc/csmr, readOnly: true}
            - {name: postgres, mountPath: /etc/csmr-postgres, readOnly: true}
            - {name: silo-tls, mountPath: /etc/csmr-silo-tls, readOnly: true}
            - {name: access, mountPath: /etc/csmr-access, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: manifest
          configMap:
            name: "csmr-manifest-9df8766af9"
        - name: postgres
          secret:
            secretName: "csmr-postgres"
            defaultMode: 0440
            items:
              - {key: "connection-string", path: connection-string}
        - name: silo-tls
          secret:
            secretName: "csmr-silo-tls"
            defaultMode: 0440
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
              - {key: ca.crt, path: ca.crt}
        - name: access
          secret:
            # All of it: the access file may name a file with token keys beside it.
            secretName: "csmr-access"
            defaultMode: 0440
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
# Source: csmr/templates/postgres-trial.yaml
# For trials: one pod, no backup. Calls go on while it is away; silos that start wait for it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: csmr-postgres
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: postgres
spec:
  serviceName: csmr-postgres
  replicas: 1
  # Its volume goes with the release: the next one draws another password, and needs nothing of what is in it.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
  selector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: postgres
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csmr
        app.kubernetes.io/instance: "csmr"
        app.kubernetes.io/component: postgres
    spec:
      serviceAccountName: "csmr"
      automountServiceAccountToken: false
      enableServiceLinks: false
      
      # The user of the image.
      securityContext:
        runAsNonRoot: true
        runAsUser: 70
        runAsGroup: 70
        fsGroup: 70
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: postgres
          image: "docker.io/library/postgres:17-alpine"
          env:
            - {name: POSTGRES_USER, value: csmr}
            - {name: POSTGRES_DB, value: csmr}
            - {name: POSTGRES_PASSWORD_FILE, value: /etc/postgres-password/password}
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
          ports:
            - {name: postgres, containerPort: 5432, protocol: TCP}
          startupProbe:
            exec: {command: [pg_isready, --username=csmr, --dbname=csmr]}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            exec: {command: [pg_isready, --username=csmr, --dbname=csmr]}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [pg_isready, --username=csmr, --dbname=csmr]}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            limits:
              memory: "256Mi"
            requests:
              cpu: "50m"
              memory: "128Mi"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: password, mountPath: /etc/postgres-password, readOnly: true}
            - {name: run, mountPath: /var/run/postgresql}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: password
          secret:
            secretName: "csmr-postgres"
            defaultMode: 0440
            items:
              - {key: password, path: password}
        - name: run
          emptyDir: {sizeLimit: 16Mi}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: csmr
          app.kubernetes.io/instance: "csmr"
          app.kubernetes.io/component: postgres
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "1Gi"
---
# Source: csmr/templates/replica.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: csmr-replica
  namespace: "csmr"
  labels:
    app.kubernetes.io/name: csmr
    app.kubernetes.io/instance: "csmr"
    app.kubernetes.io/version: "1.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: csmr-1.4.0
    app.kubernetes.io/component: replica
  annotations:
    # Tells the next upgrade whether it replaces the pods.
    checksum/pod: "b779bbadf8dad83461b0de5438ba8ab352e77e6c2d4ed2320877cdb405aaded2"
spec:
  serviceName: csmr-replica
  replicas: 3
  # All at once at the start: a group is formed when all its members are there. One after the other in an update, each when the one before
  # takes part in all its groups again, and has for a while.
  # That is the default updateStrategy. Kubernetes may drop its field maxUnavailable, and Argo CD would then never be in sync.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  revisionHistoryLimit: 5
  # Volumes outlive pods, scaling down and the release: a replica whose volume is gone does not vote.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels:
      app.kubernetes.io/name: csmr
      app.kubernetes.io/instance: "csmr"
      app.kubernetes.io/component: replica
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csmr
        app.kubernetes.io/instance: "csmr"
        app.kubernetes.io/component: replica
    spec:
      serviceAccountName: "csmr"
      automountServiceAccountToken: false
      enableServiceLinks: false
      
      # The drain, and what the stop itself is allowed.
      terminationGracePeriodSeconds: 135
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: csmr
                    app.kubernetes.io/instance: "csmr"
                    app.kubernetes.io/component: replica
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: csmr
              app.kubernetes.io/instance: "csmr"
              app.kubernetes.io/component: replica
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: check-manifest
          image: "csmr-orleans:1.4.0"
          imagePullPolicy: IfNotPresent
          command: [/app/csmr]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          args: [check, /etc/csmr/manifest.yaml, --nodes, "csmr-replica-0,csmr-replica-1,csmr-replica-2"]
          volumeMounts:
            - {name: manifest, mountPath: /etc/csmr, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: replica
          image: "csmr-orleans:1.4.0"
          imagePullPolicy: IfNotPresent
          command: [/app/Csmr.Server]
          args:
            - --role=replica
            - --name=$(POD_NAME)
            - --cluster=csmr-csmr
            - --manifest=/etc/csmr/manifest.yaml
            - --clustering=postgres
            - --postgres-file=/etc/csmr-postgres/connection-string
            - --verify-minutes=10
            - --advertise=$(POD_IP)
            - --silo-port=11111
            - --gateway-port=30000
            - --urls=http://*:8080;http://*:8081
            - --silo-tls=/etc/csmr-silo-tls
            - --access=/etc/csmr-access/access.yaml
            - --log=quiet
            - --data=/var/lib/csmr
            - --checkpoints=/var/lib/csmr/checkpoints
            - --snapshot-journal-mib=64
            - --startup-seconds=3600
            - --drain-seconds=60
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
            - {name: probes, containerPort: 8081, protocol: TCP}
            - {name: silo, containerPort: 11111, protocol: TCP}
            - {name: orleans, containerPort: 30000, protocol: TCP}
          startupProbe:
            httpGet: {path: /health/live, port: probes, scheme: HTTP}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /health/live, port: probes, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: probes, scheme: HTTP}
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            limits:
              memory: "2Gi"
            requests:
              cpu: "500m"
              memory: "512Mi"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: manifest, mountPath: /etc/csmr, readOnly: true}
            - {name: postgres, mountPath: /etc/csmr-postgres, readOnly: true}
            - {name: silo-tls, mountPath: /etc/csmr-silo-tls, readOnly: true}
            - {name: access, mountPath: /etc/csmr-access, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/csmr}
      volumes:
        - name: manifest
          configMap:
            name: "csmr-manifest-9df8766af9"
        - name: postgres
          secret:
            secretName: "csmr-postgres"
            defaultMode: 0440
            items:
              - {key: "connection-string", path: connection-string}
        - name: silo-tls
          secret:
            secretName: "csmr-silo-tls"
            defaultMode: 0440
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
              - {key: ca.crt, path: ca.crt}
        - name: access
          secret:
            # All of it: the access file may name a file with token keys beside it.
            secretName: "csmr-access"
            defaultMode: 0440
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  # Must stay as it is in the life of a release, but for what Kubernetes allows to change: so no labels with versions.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: csmr
          app.kubernetes.io/instance: "csmr"
          app.kubernetes.io/component: replica
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: "10Gi"
