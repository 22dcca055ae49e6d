{{- if (include "csmr.setup" . | fromJson).hasTrial }}
{{- $name := printf "%s-postgres" (include "csmr.fullname" .) -}}
{{- $wanted := dict "storageSize" (include "csmr.amount" .Values.postgres.trial.storageSize) "storageClass" .Values.postgres.trial.storageClass -}}
{{- include "csmr.claimsStay" (dict "root" . "name" $name "path" "postgres.trial" "wanted" $wanted) -}}
{{- if not .Values.postgres.trial.existingSecret }}
{{- $known := lookup "v1" "Secret" .Release.Namespace $name -}}
{{- $password := randAlphaNum 32 -}}
{{- if $known }}{{ $password = index $known.data "password" | b64dec }}{{ end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: postgres
type: Opaque
stringData:
  password: {{ $password }}
  # In clear text: the image has no certificate. The network policy lets in the pods of this release alone.
  connection-string: Host={{ $name }};Port=5432;Username=csmr;Password={{ $password }};Database=csmr;SSL Mode=Disable
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: postgres
spec:
  clusterIP: None
  selector:
    {{- include "csmr.selector" . | nindent 4 }}
    app.kubernetes.io/component: postgres
  ports:
    - {name: postgres, port: 5432, targetPort: postgres, protocol: TCP}
---
# For trials: one pod, no backup. Calls go on while it is away; silos that start wait for it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: postgres
spec:
  serviceName: {{ $name }}
  replicas: 1
  # Its volume goes with the release: the next one draws another password, and needs nothing of what is in it.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Retain}
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: postgres
  template:
    metadata:
      labels:
        {{- include "csmr.selector" . | nindent 8 }}
        app.kubernetes.io/component: postgres
    spec:
      serviceAccountName: {{ include "csmr.fullname" . | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "csmr.pullSecrets" . | trim | nindent 6 }}
      {{- with include "csmr.anyTolerations" . }}
      {{- . | nindent 6 }}
      {{- end }}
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
          image: {{ .Values.postgres.trial.image | quote }}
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
            {{- include "csmr.resources" .Values.postgres.trial.resources | trim | nindent 12 }}
          securityContext:
            {{- include "csmr.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: password, mountPath: /etc/postgres-password, readOnly: true}
            - {name: run, mountPath: /var/run/postgresql}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: password
          secret:
            secretName: {{ include "csmr.postgresSecret" . | quote }}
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
          {{- include "csmr.selector" . | nindent 10 }}
          app.kubernetes.io/component: postgres
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.postgres.trial.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $wanted.storageSize | quote }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: postgres
spec:
  podSelector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: postgres
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        {{- include "csmr.silos" . | nindent 8 }}
      ports:
        - {protocol: TCP, port: postgres}
{{- end }}
{{- end }}
