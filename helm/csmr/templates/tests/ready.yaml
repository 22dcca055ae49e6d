{{- /* The gateways serve, and each replica pod takes part in all its groups. The checks run one after another. */ -}}
{{- $name := include "csmr.fullname" . -}}
{{- $scheme := include "csmr.scheme" . -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.podLabels" (dict "root" . "component" "test" "labels" (.Values.checks).podLabels) | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with (.Values.checks).podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- include "csmr.checkPod" . | nindent 2 }}
  initContainers:
    {{- range splitList "," (include "csmr.replicaNames" .) }}
    - name: {{ . | quote }}
      {{- include "csmr.readyCheck" (dict "root" $ "url" (printf "%s://%s.%s-replica:8081" $scheme . $name)) | nindent 6 }}
    {{- end }}
  containers:
    - name: test
      {{- include "csmr.readyCheck" (dict "root" . "url" (printf "%s://%s-gateway:%d" $scheme $name (int64 .Values.gateway.service.port))) | nindent 6 }}
  volumes:
    {{- with include "csmr.restSecret" . }}
    {{- include "csmr.authorityVolume" . | nindent 4 }}
    {{- end }}
    - name: tmp
      emptyDir: {sizeLimit: 64Mi}
{{- define "csmr.readyCheck" -}}
{{ include "csmr.checkContainer" .root }}
args: [ready, --url, {{ .url | quote }}, --seconds, "120"]
env:
  # All pods have the certificate and the host names of the gateways.
  - {name: CSMR_SERVER_NAME, value: {{ include "csmr.fullname" .root }}-gateway}
  {{- if include "csmr.restSecret" .root }}
  - {name: CSMR_CA_FILE, value: /etc/csmr-tls/ca.crt}
  {{- end }}
volumeMounts:
  {{- if include "csmr.restSecret" .root }}
  - {name: tls, mountPath: /etc/csmr-tls, readOnly: true}
  {{- end }}
  - {name: tmp, mountPath: /tmp}
{{- end -}}
