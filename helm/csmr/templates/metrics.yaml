{{- $name := include "csmr.fullname" . -}}
{{- if .Values.metrics.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    {{- with .Values.metrics.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # All these services have a port of this name.
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [{{ include "csmr.components" . }}]}
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      scheme: {{ include "csmr.scheme" . }}
      {{- if include "csmr.restSecret" . }}
      # Pods are asked by their addresses, which the certificate does not have.
      tlsConfig: {insecureSkipVerify: true}
      {{- end }}
      {{- with .Values.metrics.serviceMonitor.keySecret }}
      authorization:
        type: Bearer
        credentials: {name: {{ . | quote }}, key: {{ $.Values.metrics.serviceMonitor.keyName | quote }}}
      {{- else }}
      {{- with (include "csmr.setup" . | fromJson).keySecret }}
      authorization:
        type: Bearer
        credentials: {name: {{ . | quote }}, key: metrics}
      {{- end }}
      {{- end }}
{{- end }}
{{- if .Values.metrics.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    {{- with .Values.metrics.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  csmr.json: {{ .Files.Get "dashboards/csmr.json" | quote }}
{{- end }}
{{- if .Values.metrics.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    {{- with .Values.metrics.alerts.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "alerts/csmr.yaml" | nindent 2 }}
{{- end }}
