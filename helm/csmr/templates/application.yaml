{{- if (include "csmr.application" . | fromJson).port }}
{{- $service := .Values.application.service | default dict -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "csmr.fullname" . }}-application
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: application
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type | default "ClusterIP" }}
  selector:
    {{- include "csmr.selector" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  ports:
    - {name: http, port: {{ $service.port | default 80 | int64 }}, targetPort: application, protocol: TCP, appProtocol: http}
{{- end }}
