{{- /* The certificates that the values ask for and name no secret of: by cert-manager, or signed by an authority of this release. */ -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
{{- $wanted := dict -}}
{{- if ne $setup.siloSecret .Values.tls.siloSecret }}{{ $_ := set $wanted $setup.siloSecret (list (printf "silo.%s" (include "csmr.clusterName" .))) }}{{ end -}}
{{- if and (ne $setup.siloSecret .Values.tls.siloSecret) (or .Values.networkPolicy.orleansClients (not .Values.networkPolicy.enabled)) -}}
{{- $_ := set $wanted (regexReplaceAll "-silo-([a-z]+)$" $setup.siloSecret "-client-${1}") (list (printf "client.%s" (include "csmr.clusterName" .))) -}}
{{- end -}}
{{- if and .Values.tls.createIssuer (not .Values.tls.issuer | or (eq (.Values.tls.issuerKind | default "") "ClusterIssuer")) -}}
{{- fail "tls.createIssuer needs a name in tls.issuer, and makes an Issuer: leave tls.issuerKind out" -}}
{{- end -}}
{{- if ne $setup.restSecret .Values.tls.secret }}{{ $_ := set $wanted $setup.restSecret (append (include "csmr.hosts" . | fromJsonArray) "localhost" | uniq) }}{{ end -}}
{{- if .Values.tls.issuer }}
{{- if .Values.tls.createIssuer }}
{{- $name := .Values.tls.issuer }}
{{- $signer := printf "%s-self-signed" $name }}
{{- /* With another key, the pods would not trust each other until all have new certificates. */ -}}
{{- $key := dict "rotationPolicy" "Never" }}
{{- $authority := dict "secretName" $name "commonName" "csmr authority" "isCA" true "duration" "262800h" "privateKey" $key "issuerRef" (dict "name" $signer "kind" "Issuer") }}
{{- range list (list "Issuer" $signer (dict "selfSigned" dict)) (list "Certificate" $name $authority) (list "Issuer" $name (dict "ca" (dict "secretName" $name))) }}
---
apiVersion: cert-manager.io/v1
kind: {{ index . 0 }}
metadata:
  name: {{ index . 1 | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" $ | nindent 4 }}
spec:
  {{- toYaml (index . 2) | nindent 2 }}
{{- end }}
{{- end }}
{{- range $secret, $hosts := $wanted }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $secret }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" $ | nindent 4 }}
spec:
  secretName: {{ $secret }}
  dnsNames: {{ toJson $hosts }}
  usages: [digital signature, key encipherment, server auth, client auth]
  issuerRef: {name: {{ $.Values.tls.issuer | quote }}, kind: {{ $.Values.tls.issuerKind | default "Issuer" }}}
{{- end }}
{{- $wanted = dict }}
{{- end }}
{{- $name := printf "%s-authority" (include "csmr.fullname" .) -}}
{{- /* Helm before 4.2 does not roll back to an object that exists and is not in the newest revision. So a kept authority stays in it. */ -}}
{{- $marks := dig "metadata" "annotations" dict (lookup "v1" "Secret" .Release.Namespace $name) -}}
{{- if or $wanted (and (hasKey $marks "csmr/hosts") (eq (get $marks "meta.helm.sh/release-name") .Release.Name)) }}
{{- $days := 3650 -}}
{{- $authority := "" -}}
{{- with lookup "v1" "Secret" .Release.Namespace $name }}
{{- $authority = buildCustomCert (index .data "tls.crt") (index .data "tls.key") -}}
{{- else }}
{{- $authority = genCA $name $days -}}
{{- end }}
---
# No pod mounts it.
{{ include "csmr.certificateSecret" (dict "root" . "name" $name "pair" $authority "authority" $authority "hosts" "" "isKept" true) }}
{{- range $secret, $hosts := $wanted }}
{{- $known := lookup "v1" "Secret" $.Release.Namespace $secret -}}
{{- $fits := and (eq (dig "data" "ca.crt" "" $known) (b64enc $authority.Cert)) (eq (dig "metadata" "annotations" "csmr/hosts" "" $known) (join "," $hosts)) -}}
{{- $pair := "" -}}
{{- $ownDays := ternary (int $.Values.tls.restDays) 0 (eq $secret $setup.restSecret) -}}
{{- if and $fits (not $ownDays) (not (dig "metadata" "annotations" "csmr/days" "" $known)) }}
{{- $pair = buildCustomCert (index $known.data "tls.crt") (index $known.data "tls.key") -}}
{{- else }}
{{- $pair = genSignedCert "csmr" list $hosts ($ownDays | default $days) $authority -}}
{{- end }}
---
{{ include "csmr.certificateSecret" (dict "root" $ "name" $secret "pair" $pair "authority" $authority "hosts" (join "," $hosts) "days" $ownDays) }}
{{- end }}
{{- end }}
{{- define "csmr.certificateSecret" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" .root | nindent 4 }}
  annotations:
    csmr/hosts: {{ .hosts | quote }}
    {{- with .days }}
    csmr/days: {{ . | quote }}
    {{- end }}
    {{- if .isKept }}
    # Callers trust this authority, so it outlives the release. A new release of this name takes it over.
    helm.sh/resource-policy: keep
    {{- end }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc .pair.Cert }}
  tls.key: {{ b64enc .pair.Key }}
  ca.crt: {{ b64enc .authority.Cert }}
{{- end -}}
