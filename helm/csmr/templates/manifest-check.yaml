{{- /* Before anything is changed: with a composition that is not good, the installation or upgrade ends here. */ -}}
{{- if not .Values.manifest.withoutHooks }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "csmr.fullname" . }}-manifest-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    # Helm 3.18 and later shows what the check found.
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 300
  template:
    metadata:
      labels:
        {{- include "csmr.podLabels" (dict "root" . "component" "manifest-check" "labels" (.Values.checks).podLabels) | nindent 8 }}
      {{- with (.Values.checks).podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "csmr.checkPod" . | nindent 6 }}
      containers:
        {{- include "csmr.manifestCheck" . | nindent 8 }}
      volumes:
        - name: manifest
          configMap:
            name: {{ include "csmr.manifestConfigMap" . | quote }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
{{- end }}
