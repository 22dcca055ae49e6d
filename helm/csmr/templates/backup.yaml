{{- if (include "csmr.setup" . | fromJson).backsUp }}
{{- $name := printf "%s-backup" (include "csmr.fullname" .) -}}
{{- $backup := .Values.backup | default dict -}}
{{- $volumes := list -}}
{{- $mounts := list -}}
{{- include "csmr.noConflict" (dict "root" . "kind" "Deployment" "name" $name "path" "the number of backup pods" "count" "1") -}}
{{- with ($backup.s3).secret }}
{{- $items := list (dict "key" ($backup.s3.key | default "credentials") "path" "credentials") -}}
{{- $volumes = append $volumes (dict "name" "s3" "secret" (dict "secretName" . "defaultMode" 288 "items" $items)) -}}
{{- $mounts = append $mounts (dict "name" "s3" "mountPath" "/etc/csmr-s3" "readOnly" true) -}}
{{- end }}
{{- if not $backup.to }}
{{- $claim := $backup.existingClaim | default (printf "%ss" $name) -}}
{{- $volumes = append $volumes (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" $claim)) -}}
{{- $mounts = append $mounts (dict "name" "backups" "mountPath" "/var/lib/csmr-backups") -}}
{{- if not $backup.existingClaim }}
{{- /* A claim cannot shrink, and a restore installs over the claim of the release before. */ -}}
{{- $size := include "csmr.amount" ($backup.storageSize | default "20Gi") -}}
{{- $known := dig "spec" "resources" "requests" "storage" $size (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim) | toString -}}
{{- if gt (include "csmr.bytes" $known | float64) (include "csmr.bytes" $size | float64) }}{{ $size = $known }}{{ end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
  annotations:
    # The backups outlive the release. A new release of this name takes the claim over.
    helm.sh/resource-policy: keep
    {{- include "csmr.keptByArgo" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $backup.storageClass }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ $size | quote }}
---
{{- end }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  # Only for metrics.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "csmr.selector" . | nindent 4 }}
    app.kubernetes.io/component: backup
  ports:
    - {name: http, port: 8080, targetPort: http, protocol: TCP}
---
# A gateway that gets no calls. It alone has the volume or the keys of the backups.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  replicas: 1
  revisionHistoryLimit: 5
  # Two pods could not share the volume.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: backup
  template:
    {{- include "csmr.gatewayPod" (dict "root" . "component" "backup" "args" (include "csmr.backupArgs" .) "volumes" $volumes "mounts" $mounts "account" ($backup.s3).serviceAccount) | nindent 4 }}
{{- end }}
{{- define "csmr.backupArgs" -}}
{{- $backup := .Values.backup | default dict -}}
- --role=gateway
{{- /* Under its former name, a new pod deletes at once what a killed one has left half written. */ -}}
{{- include "csmr.sharedArgs" . | replace "$(POD_NAME)" (printf "%s-backup" (include "csmr.fullname" .)) | nindent 0 }}
- --startup-seconds={{ int64 .Values.gateway.startupSeconds }}
- --drain-seconds=0
- {{ printf "--backup-to=%s" ($backup.to | default "/var/lib/csmr-backups") | quote }}
{{- with $backup.schedule }}
- {{ printf "--backup-schedule=%s" . | quote }}
{{- end }}
{{- if not (kindIs "invalid" $backup.kept) }}
- --backups-kept={{ int64 $backup.kept }}
{{- end }}
{{- with $backup.restoreFrom }}
- {{ printf "--restore-from=%s" . | quote }}
{{- end }}
{{- with ($backup.s3).endpoint }}
- {{ printf "--s3-endpoint=%s" . | quote }}
{{- end }}
{{- with ($backup.s3).region }}
- {{ printf "--s3-region=%s" . | quote }}
{{- end }}
{{- if ($backup.s3).secret }}
- --s3-credentials=/etc/csmr-s3/credentials
{{- end }}
{{- end -}}
