{{- /* Without an access file of the operator, the chart makes one, and its keys. An open release gets them too, so callers can have them first. */ -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
{{- $name := printf "%s-keys" (include "csmr.fullname" .) -}}
{{- $known := lookup "v1" "Secret" .Release.Namespace $name -}}
{{- /* Helm before 4.2 does not roll back to an object that exists and is not in the newest revision. So kept keys stay in it. */ -}}
{{- if or $setup.keySecret (and (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $known) .Release.Name) (dig "metadata" "annotations" "csmr/keys" "" $known)) }}
{{- $keys := dict -}}
{{- range list "admin" "metrics" }}{{ $_ := set $keys . (dig "data" . "" $known | b64dec | default (printf "csmr_%s" (randAlphaNum 43))) }}{{ end -}}
# No server mounts it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
  annotations:
    csmr/keys: admin,metrics
    # Callers have these keys, so they outlive the release. A new release of this name takes them over.
    helm.sh/resource-policy: keep
type: Opaque
data:
  {{- range $principal, $key := $keys }}
  {{ $principal }}: {{ b64enc $key }}
  {{- end }}
{{- if $setup.keySecret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "csmr.fullname" . }}-access
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
type: Opaque
data:
  {{ .Values.access.key | quote }}: {{ include "csmr.accessFile" (dict "keys" $keys "grants" .Values.access.grants) | b64enc }}
{{- end }}
{{- end }}
{{- define "csmr.accessFile" -}}
apiVersion: csmr/v1
kind: Access
roles:
  admin: {call: {{ prepend (.grants | default list) "*" | toJson }}, administer: ["*"]}
  metrics: {administer: [metrics]}
principals:
  {{- range $principal, $key := .keys }}
  {{ $principal }}: {roles: [{{ $principal }}], keys: [{sha256: "{{ sha256sum (trim $key) }}"}]}
  {{- end }}
{{ end -}}
