{{- $name := printf "%s-replica" (include "csmr.fullname" .) -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
{{- $accessMode := .Values.replica.accessMode | default "ReadWriteOnce" -}}
{{- $wanted := dict "storageSize" (include "csmr.amount" .Values.replica.storageSize) "storageClass" .Values.replica.storageClass "accessMode" $accessMode -}}
{{- include "csmr.clusterStays" . -}}
{{- include "csmr.claimsStay" (dict "root" . "name" $name "path" "replica" "wanted" $wanted) -}}
{{- $pod := include "csmr.replicaPod" . -}}
{{- include "csmr.noConflict" (dict "root" . "kind" "StatefulSet" "name" $name "path" "replica.count" "count" (toString (int64 .Values.replica.count))) -}}
{{- include "csmr.noPodIsMissing" (dict "root" . "name" $name "checksum" (sha256sum $pod)) -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: replica
spec:
  # Gives the pods stable names, also before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "csmr.selector" . | nindent 4 }}
    app.kubernetes.io/component: replica
  ports:
    - {name: http, port: 8080, targetPort: http, protocol: TCP}
    - {name: silo, port: 11111, targetPort: silo, protocol: TCP}
    - {name: orleans, port: 30000, targetPort: orleans, protocol: TCP}
    {{- if $setup.seeds }}
    - {name: seeds, port: 11112, targetPort: seeds, protocol: TCP}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: replica
spec:
  # One at a time, whatever the number of pods: a group of three on five pods still has its majority.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: replica
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: replica
  annotations:
    # Tells the next upgrade whether it replaces the pods.
    checksum/pod: {{ sha256sum $pod | quote }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int64 .Values.replica.count }}
  # All at once at the start: a group is formed when all its members are there. One after the other in an update, each when the one before
  # takes part in all its groups again, and has for a while.
  # That is the default updateStrategy. Kubernetes may drop its field maxUnavailable, and Argo CD would then never be in sync.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int64 (.Values.replica.minReadySeconds | default 10) }}
  revisionHistoryLimit: 5
  # Volumes outlive pods, scaling down and the release: a replica whose volume is gone does not vote.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: replica
  template:
    {{- $pod | nindent 4 }}
  # Must stay as it is in the life of a release, but for what Kubernetes allows to change: so no labels with versions.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          {{- include "csmr.selector" . | nindent 10 }}
          app.kubernetes.io/component: replica
      spec:
        accessModes: [{{ $accessMode }}]
        {{- with .Values.replica.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $wanted.storageSize | quote }}
{{- define "csmr.replicaPod" -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
metadata:
  labels:
    {{- include "csmr.podLabels" (dict "root" . "component" "replica" "labels" .Values.replica.podLabels) | nindent 4 }}
  {{- with .Values.replica.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "csmr.fullname" . | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- include "csmr.pullSecrets" . | trim | nindent 2 }}
  # The drain, and what the stop itself is allowed.
  terminationGracePeriodSeconds: {{ add .Values.replica.drainSeconds 75 }}
  {{- with .Values.replica.priorityClassName }}
  priorityClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.replica.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.replica.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  affinity:
    podAntiAffinity:
      {{- if eq .Values.replica.spreadOverHosts "required" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "csmr.selector" . | nindent 14 }}
              app.kubernetes.io/component: replica
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                {{- include "csmr.selector" . | nindent 16 }}
                app.kubernetes.io/component: replica
      {{- end }}
      {{- if and (gt (int $setup.seeds) 1) (ne .Values.replica.spreadOverZones "off") }}
      {{- if eq .Values.replica.spreadOverHosts "required" }}
      preferredDuringSchedulingIgnoredDuringExecution:
      {{- end }}
        # The seeds in different zones, in whichever order the pods get their hosts.
        - weight: 100
          podAffinityTerm:
            topologyKey: topology.kubernetes.io/zone
            labelSelector:
              matchLabels:
                {{- include "csmr.selector" . | nindent 16 }}
                app.kubernetes.io/component: replica
              matchExpressions:
                - {key: statefulset.kubernetes.io/pod-name, operator: In, values: [{{ include "csmr.seedNames" . }}]}
      {{- end }}
  {{- if ne .Values.replica.spreadOverZones "off" }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.replica.spreadOverZones "required") }}
      labelSelector:
        matchLabels:
          {{- include "csmr.selector" . | nindent 10 }}
          app.kubernetes.io/component: replica
  {{- end }}
  securityContext:
    {{- include "csmr.podSecurity" . | nindent 4 }}
  initContainers:
    {{- include "csmr.manifestCheck" . | nindent 4 }}
  containers:
    - name: replica
      image: {{ include "csmr.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [/app/Csmr.Server]
      args:
        {{- include "csmr.allArgs" (dict "args" (include "csmr.replicaArgs" .) "pod" .Values.replica "name" "replica") | nindent 8 }}
      env:
        {{- include "csmr.podEnvironment" (list . .Values.replica) | nindent 8 }}
        {{- if $setup.hasZoneLabel }}
        - name: CSMR_ZONE
          valueFrom: {fieldRef: {apiVersion: v1, fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        {{- end }}
      ports:
        {{- include "csmr.ports" . | nindent 8 }}
        {{- if $setup.seeds }}
        - {name: seeds, containerPort: 11112, protocol: TCP}
        {{- end }}
      {{- include "csmr.probes" (dict "root" . "pod" .Values.replica) | nindent 6 }}
      resources:
        {{- include "csmr.resources" .Values.replica.resources | trim | nindent 8 }}
      securityContext:
        {{- include "csmr.containerSecurity" . | nindent 8 }}
      volumeMounts:
        {{- include "csmr.volumeMounts" . | nindent 8 }}
        {{- with .Values.replica.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        - {name: data, mountPath: /var/lib/csmr}
        {{- if $setup.readsZone }}
        - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
        {{- end }}
  volumes:
    {{- include "csmr.volumes" . | nindent 4 }}
    {{- if $setup.readsZone }}
    - name: account
      projected:
        defaultMode: 0440
        sources:
          - serviceAccountToken: {path: token, expirationSeconds: 3600}
          - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
          - downwardAPI: {items: [{path: namespace, fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}]}
    {{- end }}
    {{- with .Values.replica.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
{{- define "csmr.replicaArgs" -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
- --role=replica
{{- include "csmr.sharedArgs" . | nindent 0 }}
{{- if $setup.readsZone }}
- --zone-from-service={{ include "csmr.fullname" . }}-replica
{{- end }}
{{- if (.Values.backup).restoreFrom }}
- --restore-from=wait
{{- end }}
- --data=/var/lib/csmr
- --checkpoints=/var/lib/csmr/checkpoints
{{- with .Values.replica.checkpointsKept }}
- --checkpoints-kept={{ int64 . }}
{{- end }}
- --snapshot-journal-mib={{ int64 .Values.replica.snapshotJournalMib }}
{{- if ne (.Values.replica.stateOnDisk | default "auto") "auto" }}
- --state-on-disk={{ .Values.replica.stateOnDisk }}
{{- end }}
- --startup-seconds={{ int64 .Values.replica.startupSeconds }}
- --drain-seconds={{ int64 .Values.replica.drainSeconds }}
{{- with (.Values.upgrade | default dict).finishHours | toString }}
{{- if ne . "<nil>" }}
- --finish-upgrade-hours={{ . }}
{{- end }}
{{- end }}
{{- end -}}
