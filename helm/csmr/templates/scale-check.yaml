{{- /* Before pods are taken away, the balancer empties them. The upgrade ends here if a replica is left. The job asks the gateways that run, so their port and TLS count. */ -}}
{{- $name := include "csmr.fullname" . -}}
{{- $going := include "csmr.podsThatGo" . -}}
{{- if and $going (not (include "csmr.isSkipped" (dict "root" . "value" (.Values.checks).skipScaleDown))) }}
{{- $service := lookup "v1" "Service" .Release.Namespace (printf "%s-gateway" $name) -}}
{{- $port := (first (dig "spec" "ports" (list .Values.gateway.service) $service)).port -}}
{{- $key := (.Values.checks).keySecret -}}
{{- $keyName := (.Values.checks).keyName | default "key" -}}
{{- $tls := "" -}}
{{- $drains := not (empty (include "csmr.runsBalanced" .)) -}}
{{- $command := ternary "drain" "verify-empty" $drains -}}
{{- range dig "spec" "template" "spec" "volumes" list (lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-gateway" $name)) -}}
{{- if eq .name "tls" }}{{ $tls = dig "secret" "secretName" "" . }}{{ end -}}
{{- $own := and (eq .name "access") (not $key) (eq .secret.secretName (printf "%s-access" $name)) (lookup "v1" "Secret" $.Release.Namespace (printf "%s-keys" $name)) -}}
{{- if $own }}{{ $key = $own.metadata.name }}{{ $keyName = "admin" }}{{ end -}}
{{- if and (eq .name "access") (not $key) -}}
{{- fail (printf "this upgrade takes away %s. To see to it that they have no replicas, the chart needs an API key for the area %s: give its secret as checks.keySecret. Or run 'csmr %s %s' yourself, and add --set checks.skipScaleDown=%d. Nothing was changed" $going (ternary "members" "status" $drains) $command $going $.Release.Revision) -}}
{{- end -}}
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-scale-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ ternary 86700 300 $drains }}
  template:
    metadata:
      labels:
        # The network policy of each release of the chart lets this component call the gateways.
        {{- include "csmr.podLabels" (dict "root" . "component" "test" "labels" (.Values.checks).podLabels) | nindent 8 }}
      {{- with (.Values.checks).podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "csmr.checkPod" . | nindent 6 }}
      containers:
        - name: {{ $command }}
          {{- include "csmr.checkContainer" . | nindent 10 }}
          args: [{{ $command }}, {{ $going | quote }}, {{ ternary "--wait-seconds=86400" "--allow-unknown" $drains }}, --url, "{{ if $tls }}https{{ else }}http{{ end }}://{{ $name }}-gateway:{{ int64 $port }}"]
          {{- if or $tls $key }}
          env:
            {{- if $tls }}
            - {name: CSMR_CA_FILE, value: /etc/csmr-tls/ca.crt}
            {{- end }}
            {{- if $key }}
            - {name: CSMR_TOKEN_FILE, value: /etc/csmr-key/key}
            {{- end }}
          {{- end }}
          volumeMounts:
            {{- if $tls }}
            - {name: tls, mountPath: /etc/csmr-tls, readOnly: true}
            {{- end }}
            {{- if $key }}
            - {name: key, mountPath: /etc/csmr-key, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        {{- with $tls }}
        {{- include "csmr.authorityVolume" . | nindent 8 }}
        {{- end }}
        {{- with $key }}
        - name: key
          secret:
            secretName: {{ . | quote }}
            defaultMode: 0440
            items:
              - {key: {{ $keyName | quote }}, path: key}
        {{- end }}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
{{- end }}
