{{- if not .Values.manifest.existingConfigMap }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "csmr.manifestConfigMap" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
  annotations:
    {{- if not .Values.manifest.withoutHooks }}
    # A hook, so that a rollback makes it anew: Helm before 4.2 does not roll back to an object that is there and not in the newest revision.
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-5"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- else }}
    {{- include "csmr.keptByArgo" . | nindent 4 }}
    {{- end }}
    # Pods that still run with it find it after an upgrade.
    helm.sh/resource-policy: keep
immutable: true
data:
  {{- include "csmr.manifestData" . | nindent 2 }}
{{- end }}
