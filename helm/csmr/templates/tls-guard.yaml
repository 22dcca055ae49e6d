{{- $setup := include "csmr.setup" . | fromJson -}}
{{- if $setup.guessesTls }}
# Other values decide what tls.betweenServers=auto means, and pods with TLS cannot join pods without it. If the meaning changes,
# Kubernetes refuses this object, and Argo CD stops before the pods. Then set tls.betweenServers to the value that is stored here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "csmr.fullname" . }}-tls-auto
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
immutable: true
data:
  tls.betweenServers: {{ not (empty $setup.siloSecret) | quote }}
{{- end }}
