{{- define "csmr.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride -}}
{{- else if contains .Chart.Name .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "csmr.clusterName" -}}
{{- .Values.clusterName | default (printf "%s-%s" .Release.Namespace (include "csmr.fullname" .)) -}}
{{- end -}}

{{- define "csmr.image" -}}
{{- with .Values.image -}}
{{- $hasTag := regexMatch ":[^/]*$" .repository -}}
{{- if and $hasTag .tag (not .digest) }}{{ fail (printf "image.repository '%s' has a tag, and image.tag is '%s': keep one of them" .repository .tag) }}{{ end -}}
{{- if .digest }}{{ .repository }}@{{ .digest }}{{ else if $hasTag }}{{ .repository }}{{ else }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Labels of every object. */}}
{{- define "csmr.labels" -}}
{{ include "csmr.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end -}}

{{/* What never changes in the life of a release. */}}
{{- define "csmr.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* The labels of a pod. It gets the root, the component and the user's labels. */}}
{{- define "csmr.podLabels" -}}
{{ include "csmr.selector" .root }}
app.kubernetes.io/component: {{ .component }}
{{- range $name, $value := .labels }}
{{- if has $name (list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component") }}
{{- fail (printf "podLabels has %s, by which the chart finds its pods: leave it out" $name) }}
{{- end }}
{{ $name | quote }}: {{ $value | quote }}
{{- end }}
{{- end -}}

{{- define "csmr.replicaNames" -}}
{{- $names := list -}}
{{- range $i := until (int .Values.replica.count) -}}
{{- $names = append $names (printf "%s-replica-%d" (include "csmr.fullname" $) $i) -}}
{{- end -}}
{{- join "," $names -}}
{{- end -}}

{{/*
The composition, with the replicas' pods as nodes where it names none, and with the application's assemblies. They are put into the text, since YAML that Helm writes anew has other numbers and texts than the
user's: behind a map of lines with the indentation of the first one, and into a map in braces. Helm reads the result again: a text that it is wrong for is refused.
*/}}
{{- define "csmr.manifestText" -}}
{{- $names := splitList "," (include "csmr.replicaNames" .) -}}
{{- $text := trimPrefix "\uFEFF" .Values.manifest.text -}}
{{- if not $text }}{{ fail "manifest.text is not a composition: it is empty. Give it with --set-file manifest.text=FILE" }}{{ end -}}
{{- if contains "\x00" $text }}{{ fail "manifest.text is not UTF-8: save the file as UTF-8" }}{{ end -}}
{{- /* Helm's reader knows the version 1.1 alone, and reads files of 1.2 well. */ -}}
{{- $version := "%YAML[^\\r\\n]*" -}}
{{- $parsed := fromYaml (regexReplaceAll $version $text "") -}}
{{- if or (hasKey $parsed "Error") (not (hasKey $parsed "services") | and (not (hasKey $parsed "include"))) -}}
{{- fail (printf "manifest.text is not a composition: it must be YAML with 'services'. %s" (get $parsed "Error" | default "")) -}}
{{- end -}}
{{- $added := dict -}}
{{- with (include "csmr.application" . | fromJson).assemblies -}}
{{- if hasKey $parsed "assemblies" }}{{ fail "manifest.text has 'assemblies', and application.assemblies is set: keep one of them" }}{{ end -}}
{{- $_ := set $added "assemblies" . -}}
{{- end -}}
{{- if hasKey $parsed "nodes" -}}
{{- range $names }}{{ if not (has . ($parsed.nodes | default list)) -}}
{{- fail (printf "the nodes of manifest.text must name every replica pod: %s is missing. Leave 'nodes' out to have them filled in." .) -}}
{{- end }}{{ end -}}
{{- else -}}
{{- $_ := set $added "nodes" $names -}}
{{- end -}}
{{- range $key, $items := $added -}}
{{- $list := ternary (printf "[%s]" (join ", " $items)) (toJson $items) (eq $key "nodes") -}}
{{- $start := regexFind "^([ \\t]*([#%][^\\r\\n]*)?[\\r\\n]|---[ \\t]*(#[^\\r\\n]*)?[\\r\\n]|---[ \\t]+)*[ \\t]*" $text -}}
{{- $rest := trimPrefix $start $text -}}
{{- $filled := "" -}}
{{- if hasPrefix "{" $rest -}}
{{- $filled = printf "%s{%q: %s, %s" $start $key (toJson $items) (trimPrefix "{" $rest) -}}
{{- else -}}
{{- $body := regexReplaceAll "([\\r\\n])\\.\\.\\.([ \\t][^\\r\\n]*)?([\\r\\n]+[ \\t]*(#[^\\r\\n]*)?)*$" $text "${1}" -}}
{{- $filled = printf "%s\n%s%s: %s\n" (trimSuffix "\n" $body) (regexFind " *$" $start) $key $list -}}
{{- end -}}
{{- if ne (toJson (fromYaml (regexReplaceAll $version $filled ""))) (toJson (set $parsed $key $items)) -}}
{{- fail (printf "the %s cannot be put into manifest.text: write them into it, as a member of its map: %s: %s" (ternary "replicas' pods" $key (eq $key "nodes")) $key $list) -}}
{{- end -}}
{{- $text = $filled -}}
{{- end -}}
{{ $text }}
{{- end -}}

{{/* A name in the ConfigMap, in quotes only where YAML reads a number or a bool: the ConfigMap is called after this text, and keeps its name over releases of the chart. */}}
{{- define "csmr.dataKey" -}}
{{- $read := get (fromYaml (printf "name: %s" .)) "name" -}}
{{- if eq (kindOf $read) "string" }}{{ . }}{{ else }}{{ quote . }}{{ end -}}
{{- end -}}

{{/* The data of the ConfigMap. */}}
{{- define "csmr.manifestData" -}}
{{ include "csmr.dataKey" .Values.manifest.key }}: {{ include "csmr.manifestText" . | quote }}
{{- range $name, $text := .Values.manifest.files }}
{{ include "csmr.dataKey" $name }}: {{ $text | quote }}
{{- end }}
{{- end -}}

{{/* A changed composition gets a ConfigMap of its own: pods of the old one keep theirs. */}}
{{- define "csmr.manifestConfigMap" -}}
{{- if .Values.manifest.existingConfigMap -}}
{{- .Values.manifest.existingConfigMap -}}
{{- else -}}
{{- printf "%s-manifest-%s" (include "csmr.fullname" .) (include "csmr.manifestData" . | sha256sum | trunc 10) -}}
{{- end -}}
{{- end -}}

{{/*
How many gateway pods to ask for; nothing where that is for others to say. With autoscaling it is the number that runs: without one, Helm would take the old number
out, and the Deployment fall back to a single pod. Where Helm applies at the server (Helm 4), a number that the autoscaler has changed is its own: it stays
when it is left out, and another one, as of an earlier revision, would be refused as a conflict.
*/}}
{{- define "csmr.gatewayCount" -}}
{{- if not .Values.gateway.autoscaling.enabled -}}
{{- int64 .Values.gateway.count -}}
{{- else if $running := lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-gateway" (include "csmr.fullname" .)) -}}
{{- $isApplied := false -}}
{{- $isScaled := false -}}
{{- range $running.metadata.managedFields -}}
{{- $isApplied = or $isApplied (eq .operation "Apply") -}}
{{- $isScaled = or $isScaled (eq (.subresource | default "") "scale") -}}
{{- end -}}
{{- if not (and $isApplied $isScaled) }}{{ $running.spec.replicas }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "csmr.postgresSecret" -}}
{{- if .Values.postgres.existingSecret -}}
{{- .Values.postgres.existingSecret -}}
{{- else -}}
{{- .Values.postgres.trial.existingSecret | default (printf "%s-postgres" (include "csmr.fullname" .)) -}}
{{- end -}}
{{- end -}}

{{- define "csmr.postgresKey" -}}
{{- if .Values.postgres.existingSecret }}{{ .Values.postgres.connectionKey }}{{ else }}connection-string{{ end -}}
{{- end -}}

{{- define "csmr.pullSecrets" -}}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The taints that replicas or gateways tolerate. The other pods of the release must find a host too. */}}
{{- define "csmr.anyTolerations" -}}
{{- with concat (.Values.replica.tolerations | default list) (.Values.gateway.tolerations | default list) | uniq -}}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end -}}
{{- end -}}

{{/* The pods of hooks and of the test run once, beside the gateways. */}}
{{- define "csmr.checkPod" -}}
restartPolicy: Never
automountServiceAccountToken: false
enableServiceLinks: false
{{- include "csmr.pullSecrets" . }}
{{- with .Values.gateway.nodeSelector | default .Values.replica.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "csmr.anyTolerations" . }}
{{ . }}
{{- end }}
securityContext:
  {{- include "csmr.podSecurity" . | nindent 2 }}
{{- end -}}

{{/* What the containers with the command csmr have in common. */}}
{{- define "csmr.checkContainer" -}}
image: {{ include "csmr.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [/app/csmr]
securityContext:
  {{- include "csmr.containerSecurity" . | nindent 2 }}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 256Mi}
{{- end -}}

{{/* The volume with the authority of the REST certificate. It gets the secret's name. */}}
{{- define "csmr.authorityVolume" -}}
- name: tls
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
    items:
      - {key: ca.crt, path: ca.crt}
{{- end -}}

{{- define "csmr.podSecurity" -}}
{{- with (.Values.securityContext).pod -}}
{{ toYaml . }}
{{- else -}}
runAsNonRoot: true
runAsUser: 1654
runAsGroup: 1654
fsGroup: 1654
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end -}}
{{- end -}}

{{- define "csmr.containerSecurity" -}}
{{- with (.Values.securityContext).container -}}
{{ toYaml . }}
{{- else -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end -}}
{{- end -}}

{{/* The init step: what the server would not run with never gets as far as the server. */}}
{{- define "csmr.manifestCheck" -}}
- name: check-manifest
  {{- include "csmr.checkContainer" . | nindent 2 }}
  args: [check, /etc/csmr/{{ .Values.manifest.key }}, --nodes, {{ include "csmr.replicaNames" . | quote }}]
  volumeMounts:
    - {name: manifest, mountPath: /etc/csmr, readOnly: true}
    - {name: tmp, mountPath: /tmp}
{{- end -}}

{{/* What replicas and gateways are told alike. */}}
{{- define "csmr.sharedArgs" -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
- --name=$(POD_NAME)
- --cluster={{ include "csmr.clusterName" . }}
- --manifest=/etc/csmr/{{ .Values.manifest.key }}
- --clustering={{ $setup.kind }}
{{- if $setup.seeds }}
- --seeds={{ include "csmr.seeds" . }}
{{- else }}
- --postgres-file=/etc/csmr-postgres/connection-string
{{- end }}
{{- if $setup.balances }}
- --balance=on
{{- end }}
{{- with $setup.verifyMinutes }}
- --verify-minutes={{ int64 . }}
{{- end }}
- --advertise=$(POD_IP)
- --silo-port=11111
- --gateway-port=30000
- --urls={{ include "csmr.scheme" . }}://*:8080;{{ include "csmr.scheme" . }}://*:8081
{{- if $setup.restSecret }}
- --tls=/etc/csmr-tls
{{- end }}
{{- if $setup.siloSecret }}
- --silo-tls=/etc/csmr-silo-tls
{{- end }}
{{- if $setup.accessSecret }}
- --access=/etc/csmr-access/{{ .Values.access.key }}
{{- end }}
{{- if .Values.access.requestsPerSecond }}
- --requests-per-second={{ int64 .Values.access.requestsPerSecond }}
{{- end }}
{{- with .Values.access.audit }}
- {{ printf "--audit=%s" . | quote }}
{{- end }}
{{- with (.Values.rest).bodyKib }}
- --body-kib={{ int64 . }}
{{- end }}
{{- with (.Values.rest).requestsAtOnce }}
- --requests-at-once={{ int64 . }}
{{- end }}
{{- with (.Values.rest).connections }}
- --connections={{ int64 . }}
{{- end }}
{{- with (.Values.rest).hosts }}
- {{ printf "--hosts=%s" (include "csmr.hosts" $ | fromJsonArray | join ",") | quote }}
{{- end }}
{{- with .Values.traces.otlp }}
- --otlp={{ . }}
- --trace-percent={{ int64 $.Values.traces.percent }}
{{- end }}
- --log={{ .Values.log }}
{{- if ne .Values.logFormat "line" }}
- --log-format={{ .Values.logFormat }}
{{- end }}
{{- end -}}

{{/* The names that callers may use: those of the gateways' service and of the ingress too. */}}
{{- define "csmr.hosts" -}}
{{- $service := printf "%s-gateway" (include "csmr.fullname" .) -}}
{{- $inNamespace := printf "%s.%s" $service .Release.Namespace -}}
{{- $ingress := ternary .Values.gateway.ingress.hosts list .Values.gateway.ingress.enabled -}}
{{- concat ((.Values.rest).hosts | default list) $ingress (list $service $inNamespace (printf "%s.svc" $inNamespace) (printf "%s.svc.cluster.local" $inNamespace)) | uniq | toJson -}}
{{- end -}}

{{/* The server takes no flag twice: what the chart gives has a value of its own. */}}
{{- define "csmr.allArgs" -}}
{{- $given := splitList "\n" (trim .args | replace "- \"--" "- --") -}}
{{- range .pod.extraArgs -}}
{{- $flag := regexFind "^--[^=]*" . -}}
{{- range $given -}}
{{- if and $flag (or (eq . (printf "- %s" $flag)) (hasPrefix (printf "- %s=" $flag) .)) -}}
{{- fail (printf "%s.extraArgs has %s, which the chart gives itself: set its value instead" $.name $flag) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ trim .args }}
{{- range .pod.extraArgs }}
- {{ . | quote }}
{{- end }}
{{- end -}}

{{/* Whole numbers as texts: every release of the API takes them, and none reads an exponent. */}}
{{- define "csmr.amount" -}}
{{- if and (kindIs "float64" .) (eq (float64 (int64 .)) .) }}{{ int64 . }}{{ else }}{{ . }}{{ end -}}
{{- end -}}

{{- define "csmr.resources" -}}
{{- range $kind, $amounts := . }}
{{ $kind }}:
  {{- range $name, $amount := $amounts }}
  {{- if not (kindIs "invalid" $amount) }}
  {{ $name }}: {{ include "csmr.amount" $amount | quote }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* A size such as 1.5Ti in bytes. */}}
{{- define "csmr.bytes" -}}
{{- $number := regexFind "^[0-9.]+" . -}}
{{- $units := dict "" 1 "k" 1000 "M" 1000000 "G" 1000000000 "T" 1000000000000 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "P" 1000000000000000 "Pi" 1125899906842624 -}}
{{- $unit := trimPrefix $number . -}}
{{- if and $number (hasKey $units $unit) }}{{ printf "%.0f" (mulf (float64 $number) (get $units $unit)) }}{{ else }}{{ . }}{{ end -}}
{{- end -}}

{{- define "csmr.scheme" -}}
{{ ternary "https" "http" (ne (include "csmr.restSecret" .) "") }}
{{- end -}}

{{/* It gets the root, and the values of the pod. The next upgrade reads here what the operator has opened. */}}
{{- define "csmr.podEnvironment" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
- name: POD_IP
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
{{- with (include "csmr.setup" (first .) | fromJson).open }}
- {name: CSMR_OPEN, value: {{ . | quote }}}
{{- end }}
{{- with (last .).extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "csmr.ports" -}}
- {name: http, containerPort: 8080, protocol: TCP}
- {name: probes, containerPort: 8081, protocol: TCP}
- {name: silo, containerPort: 11111, protocol: TCP}
- {name: orleans, containerPort: 30000, protocol: TCP}
{{- end -}}

{{/* Alive: it answers, whatever its neighbours do. Ready: see docs/operate/configuration.md. Until it is up, only the start's own limit counts.
At a port of their own: the server takes so many connections at each (`--connections`), and clients that use them all up must not have it started again. */}}
{{- define "csmr.probes" -}}
{{- $scheme := include "csmr.scheme" .root | upper -}}
startupProbe:
  httpGet: {path: /health/live, port: probes, scheme: {{ $scheme }}}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: {{ div (add .pod.startupSeconds 4) 5 }}
livenessProbe:
  httpGet: {path: /health/live, port: probes, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 10
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /health/ready, port: probes, scheme: {{ $scheme }}}
  periodSeconds: 3
  timeoutSeconds: 3
  failureThreshold: 2
{{- end -}}

{{- define "csmr.volumeMounts" -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
- {name: manifest, mountPath: /etc/csmr, readOnly: true}
{{- if not $setup.seeds }}
- {name: postgres, mountPath: /etc/csmr-postgres, readOnly: true}
{{- end }}
{{- if $setup.restSecret }}
- {name: tls, mountPath: /etc/csmr-tls, readOnly: true}
{{- end }}
{{- if $setup.siloSecret }}
- {name: silo-tls, mountPath: /etc/csmr-silo-tls, readOnly: true}
{{- end }}
{{- if $setup.accessSecret }}
- {name: access, mountPath: /etc/csmr-access, readOnly: true}
{{- end }}
- {name: tmp, mountPath: /tmp}
{{- end -}}

{{/* Secrets are mounted as directories, so that what is changed in them reaches the running pods. */}}
{{- define "csmr.volumes" -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
- name: manifest
  configMap:
    name: {{ include "csmr.manifestConfigMap" . | quote }}
{{- if not $setup.seeds }}
- name: postgres
  secret:
    secretName: {{ include "csmr.postgresSecret" . | quote }}
    defaultMode: 0440
    items:
      - {key: {{ include "csmr.postgresKey" . | quote }}, path: connection-string}
{{- end }}
{{- with $setup.restSecret }}
- name: tls
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
    items:
      - {key: tls.crt, path: tls.crt}
      - {key: tls.key, path: tls.key}
{{- end }}
{{- with $setup.siloSecret }}
- name: silo-tls
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
    items:
      - {key: tls.crt, path: tls.crt}
      - {key: tls.key, path: tls.key}
      - {key: ca.crt, path: ca.crt}
{{- end }}
{{- with $setup.accessSecret }}
- name: access
  secret:
    # All of it: the access file may name a file with token keys beside it.
    secretName: {{ . | quote }}
    defaultMode: 0440
{{- end }}
- name: tmp
  emptyDir: {sizeLimit: 64Mi}
{{- end -}}

{{/* Argo CD prunes an object that leaves the output, also if Helm would keep it. */}}
{{- define "csmr.keptByArgo" -}}
argocd.argoproj.io/sync-options: Prune=false,Delete=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
{{- end -}}
