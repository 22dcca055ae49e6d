{{- $name := printf "%s-gateway" (include "csmr.fullname" .) -}}
{{- include "csmr.noConflict" (dict "root" . "kind" "Deployment" "name" $name "path" "gateway.count" "count" (include "csmr.gatewayCount" .)) -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  {{- with .Values.gateway.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.gateway.service.type }}
  selector:
    {{- include "csmr.selector" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  ports:
    - {name: http, port: {{ int64 .Values.gateway.service.port }}, targetPort: http, protocol: TCP, appProtocol: {{ include "csmr.scheme" . }}}
    {{- with include "csmr.workflowPort" . }}
    - {name: workflows, port: {{ . }}, targetPort: workflows, protocol: TCP, appProtocol: {{ ternary "https" "kubernetes.io/h2c" (eq (include "csmr.scheme" $) "https") }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: gateway
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
spec:
  {{- with include "csmr.gatewayCount" . }}
  replicas: {{ . }}
  {{- end }}
  revisionHistoryLimit: 5
  # A new pod is ready when every group answers it: one with a composition that the replicas do not have yet waits, and the old ones serve.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels:
      {{- include "csmr.selector" . | nindent 6 }}
      app.kubernetes.io/component: gateway
  template:
    {{- include "csmr.gatewayPod" (dict "root" . "component" "gateway" "args" (include "csmr.gatewayArgs" .)) | nindent 4 }}
{{- if .Values.gateway.autoscaling.enabled }}
{{- if gt (int .Values.gateway.autoscaling.min) (int .Values.gateway.autoscaling.max) }}
{{- fail "gateway.autoscaling.min is greater than gateway.autoscaling.max" }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $name }}}
  minReplicas: {{ int64 .Values.gateway.autoscaling.min }}
  maxReplicas: {{ int64 .Values.gateway.autoscaling.max }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ int64 .Values.gateway.autoscaling.cpuPercent }}}
  behavior:
    scaleDown: {stabilizationWindowSeconds: 300}
{{- end }}
{{- if .Values.gateway.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  {{- with .Values.gateway.ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.gateway.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.gateway.ingress.tlsSecret }}
  tls:
    - secretName: {{ . | quote }}
      hosts:
        {{- toYaml $.Values.gateway.ingress.hosts | nindent 8 }}
  {{- end }}
  rules:
    {{- range .Values.gateway.ingress.hosts }}
    - host: {{ . | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ if (include "csmr.application" $ | fromJson).port }}{{ include "csmr.fullname" $ }}-application{{ else }}{{ $name }}{{ end }}
                port: {name: http}
    {{- end }}
{{- end }}
{{- define "csmr.gatewayArgs" -}}
- --role=gateway
{{- include "csmr.sharedArgs" . | nindent 0 }}
- --startup-seconds={{ int64 .Values.gateway.startupSeconds }}
- --drain-seconds={{ int64 .Values.gateway.drainSeconds }}
{{- with include "csmr.workflowPort" . }}
- --workflow-port={{ . }}
{{- end }}
{{- if (.Values.backup).restoreFrom }}
- --restore-from=wait
{{- end }}
{{- end -}}
