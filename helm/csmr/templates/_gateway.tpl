{{/* A pod with the role gateway. It gets the root, the component, the flags, and any further volumes and mounts. */}}
{{- define "csmr.gatewayPod" -}}
{{- with .root -}}
{{- $program := ternary (include "csmr.application" . | fromJson) dict (eq $.component "gateway") -}}
{{- $flags := include "csmr.allArgs" (dict "args" $.args "pod" .Values.gateway "name" "gateway") -}}
metadata:
  labels:
    {{- include "csmr.podLabels" (dict "root" . "component" $.component "labels" .Values.gateway.podLabels) | nindent 4 }}
  {{- with .Values.gateway.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ $.account | default (include "csmr.fullname" .) | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- include "csmr.pullSecrets" . | trim | nindent 2 }}
  # The drain, and what the stop itself is allowed.
  terminationGracePeriodSeconds: {{ add .Values.gateway.drainSeconds (ternary 75 105 (empty $program.command)) }}
  {{- with .Values.gateway.priorityClassName }}
  priorityClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.gateway.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.gateway.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  topologySpreadConstraints:
    {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "csmr.selector" $.root | nindent 10 }}
          app.kubernetes.io/component: {{ $.component }}
    {{- end }}
  securityContext:
    {{- include "csmr.podSecurity" . | nindent 4 }}
  initContainers:
    {{- include "csmr.manifestCheck" . | nindent 4 }}
  containers:
    - name: {{ $.component }}
      image: {{ include "csmr.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      {{- if $program.command }}
      command: {{ toJson $program.command }}
      workingDir: {{ $program.folder | quote }}
      {{- else }}
      command: [/app/Csmr.Server]
      args:
        {{- $flags | nindent 8 }}
      {{- end }}
      env:
        {{- include "csmr.podEnvironment" (list . .Values.gateway) | nindent 8 }}
        {{- if $program.command }}
        {{- include "csmr.flagsAsVariables" $flags | trim | nindent 8 }}
        # Unlike ASPNETCORE_URLS, this comes before the key Urls in appsettings.json.
        - name: URLS
          value: {{ ternary "http://127.0.0.1:0" (printf "http://*:%d" (int $program.port)) (empty $program.port) | quote }}
        # The base image names the port of REST here.
        - name: ASPNETCORE_HTTP_PORTS
          value: ""
        {{- end }}
      ports:
        {{- include "csmr.ports" . | nindent 8 }}
        {{- with $program.port }}
        - {name: application, containerPort: {{ int64 . }}, protocol: TCP}
        {{- end }}
        {{- with and (eq $.component "gateway") (include "csmr.workflowPort" .) }}
        - {name: workflows, containerPort: {{ . }}, protocol: TCP}
        {{- end }}
      {{- include "csmr.probes" (dict "root" . "pod" .Values.gateway) | nindent 6 }}
      resources:
        {{- include "csmr.resources" .Values.gateway.resources | trim | nindent 8 }}
      securityContext:
        {{- include "csmr.containerSecurity" . | nindent 8 }}
      volumeMounts:
        {{- include "csmr.volumeMounts" . | nindent 8 }}
        {{- with concat ($.mounts | default list) (.Values.gateway.extraVolumeMounts | default list) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    {{- include "csmr.volumes" . | nindent 4 }}
    {{- with concat ($.volumes | default list) (.Values.gateway.extraVolumes | default list) }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}
{{- end -}}

{{/* The port for workflows; empty if there is none. After --reuse-values of an older chart, it has no default. */}}
{{- define "csmr.workflowPort" -}}
{{- with int .Values.gateway.workflowPort -}}
{{- if has . (list 8080 8081 11111 30000 (int $.Values.gateway.service.port) (int (include "csmr.application" $ | fromJson).port)) -}}
{{- fail (printf "gateway.workflowPort is %d, which the pods or their service use already: take another one, such as 4001" .) -}}
{{- end -}}
{{- . -}}
{{- end -}}
{{- end -}}
