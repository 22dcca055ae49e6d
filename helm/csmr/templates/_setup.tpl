{{/*
What the values 'auto' mean, as JSON. A release that runs keeps what it has, and a new one gets everything. 'helm template' cannot tell the two apart, so
there a release is new only with membership.kind=seeds. Values may be missing, because --reuse-values brings those of an earlier chart.
The result is kept in the root object, because each lookup asks Kubernetes.
*/}}
{{- define "csmr.setup" -}}
{{- if not (hasKey . "setup") -}}
{{- $name := include "csmr.fullname" . -}}
{{- $space := .Release.Namespace -}}
{{- $canLook := not (empty (lookup "apps/v1" "StatefulSet" $space "")) -}}
{{- $running := lookup "apps/v1" "StatefulSet" $space (printf "%s-replica" $name) | default (lookup "apps/v1" "Deployment" $space (printf "%s-gateway" $name)) -}}
{{- $pod := dig "spec" "template" "spec" dict $running -}}
{{- $has := dict "isRunning" (gt (int (dig "spec" "replicas" 0 $running)) 0) -}}
{{- range $pod.containers }}{{ range .args }}{{ $_ := set $has (regexReplaceAll "^--|=.*" . "") (regexReplaceAll "^[^=]*=" . "") }}{{ end }}{{ end -}}
{{- range $pod.volumes }}{{ if eq .name "silo-tls" }}{{ $_ := set $has "siloSecret" .secret.secretName }}{{ end }}{{ end -}}

{{- $namesDatabase := or .Values.postgres.existingSecret .Values.postgres.trial.existingSecret -}}
{{- $usual := $has.clustering | default (ternary "seeds" "postgres" (and $canLook (not $namesDatabase))) -}}
{{- $kind := include "csmr.unlessAuto" (list (.Values.membership).kind $usual) -}}
{{- $isNew := and (not $running) (or $canLook (eq $kind "seeds")) -}}

{{- $seeds := 0 -}}
{{- if eq $kind "seeds" -}}
{{- /* Without a look at the cluster, a number that follows replica.count would change when the cluster grows. */ -}}
{{- $usual = ternary 1 3 (and $canLook (lt (int .Values.replica.count) 3)) -}}
{{- with $has.seeds }}{{ $usual = len (splitList "," .) }}{{ end -}}
{{- $seeds = int (include "csmr.unlessAuto" (list (.Values.membership).seeds $usual)) -}}
{{- if lt (int .Values.replica.count) $seeds -}}
{{- fail (printf "replica.count is %d, but the first %d replica pods are the seeds. Keep them, or set membership.seeds to a lower odd number. An installed cluster must be stopped for that. Nothing was changed" (int .Values.replica.count) $seeds) -}}
{{- end -}}
{{- end -}}

{{- $balances := eq "true" (include "csmr.unlessAuto" (list (.Values.upkeep).balance (or $isNew (eq ($has.balance | default "") "on")))) -}}
{{- $minutes := include "csmr.unlessAuto" (list (.Values.upkeep).verifyMinutes (get $has "verify-minutes" | default (ternary 10 0 $isNew))) -}}

{{- $backup := .Values.backup | default dict -}}
{{- $usual = or $isNew $backup.to $backup.restoreFrom (lookup "apps/v1" "Deployment" $space (printf "%s-backup" $name)) | empty | not -}}
{{- $backsUp := eq "true" (include "csmr.unlessAuto" (list $backup.enabled $usual)) -}}
{{- if and $backup.restoreFrom (not $backsUp) }}{{ fail "backup.restoreFrom needs the backup pod: leave backup.enabled=false out" }}{{ end -}}

{{- $suffix := ternary "tls" "issued" (empty .Values.tls.issuer) -}}
{{- $mayHaveClients := or .Values.networkPolicy.orleansClients (not .Values.networkPolicy.enabled) -}}
{{- $usual = or (include "csmr.isSecretOfChart" (list . $has.siloSecret)) (and $isNew (not $mayHaveClients) (or $canLook .Values.tls.issuer)) | empty | not -}}
{{- $makesSilo := and (not .Values.tls.siloSecret) (eq "true" (include "csmr.unlessAuto" (list .Values.tls.betweenServers $usual))) -}}
{{- $makesRest := and (not .Values.tls.secret) (not (empty .Values.tls.rest)) -}}
{{- if and (or $makesSilo $makesRest) (not .Values.tls.issuer) (not $canLook) -}}
{{- fail "the chart cannot see the cluster, so it would make other certificates each time. Give tls.issuer for cert-manager, or tls.secret and tls.siloSecret. For a dry run, use --dry-run=server" -}}
{{- end -}}

{{- $setup := dict "running" $has "kind" $kind "seeds" $seeds "balances" $balances "verifyMinutes" (int $minutes) "backsUp" $backsUp -}}
{{- $_ := set $setup "hasTrial" (and (eq $kind "postgres") (not .Values.postgres.existingSecret)) -}}
{{- $needsZone := and $balances (ne .Values.replica.spreadOverZones "off") -}}
{{- /* From 1.35 on, Kubernetes copies a host's zone to its pods. 'helm template' only guesses the version. */ -}}
{{- $hasLabel := and $canLook (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) -}}
{{- $_ = set $setup "hasZoneLabel" (and $needsZone $hasLabel) -}}
{{- $_ = set $setup "readsZone" (and $needsZone (not $hasLabel)) -}}
{{- $_ = set $setup "siloSecret" (ternary (printf "%s-silo-%s" $name $suffix) .Values.tls.siloSecret $makesSilo) -}}
{{- $isAuto := eq "auto" (include "csmr.unlessAuto" (list .Values.tls.betweenServers "auto")) -}}
{{- $_ = set $setup "guessesTls" (and $isAuto $isNew (not $canLook) (not .Values.tls.siloSecret)) -}}
{{- $_ = set $setup "restSecret" (ternary (printf "%s-rest-%s" $name $suffix) .Values.tls.secret $makesRest) -}}
{{- $_ = set . "setup" (toJson $setup) -}}
{{- end -}}
{{- .setup -}}
{{- end -}}

{{/* It gets a value, and what 'auto' means for it. */}}
{{- define "csmr.unlessAuto" -}}
{{- if or (kindIs "invalid" (first .)) (eq (toString (first .)) "auto") }}{{ last . }}{{ else }}{{ first . }}{{ end -}}
{{- end -}}

{{/* Whether the chart has the certificate of the servers made. It gets the root and the name of the secret. */}}
{{- define "csmr.isSecretOfChart" -}}
{{- $name := include "csmr.fullname" (first .) -}}
{{- if has (last .) (list (printf "%s-silo-tls" $name) (printf "%s-silo-issued" $name)) }}true{{ end -}}
{{- end -}}

{{- define "csmr.restSecret" -}}
{{- (include "csmr.setup" . | fromJson).restSecret -}}
{{- end -}}

{{- define "csmr.seedNames" -}}
{{- slice (splitList "," (include "csmr.replicaNames" .)) 0 (int (include "csmr.setup" . | fromJson).seeds) | join "," -}}
{{- end -}}

{{/* The value of --seeds. The pods' search list adds the domain of the Kubernetes cluster. */}}
{{- define "csmr.seeds" -}}
{{- range $i, $pod := splitList "," (include "csmr.seedNames" .) -}}
{{- if $i }},{{ end }}{{ $pod }}={{ $pod }}.{{ include "csmr.fullname" $ }}-replica.{{ $.Release.Namespace }}.svc:11112
{{- end -}}
{{- end -}}

{{/* The kinds of pods that run the server. */}}
{{- define "csmr.components" -}}
replica,gateway{{ if (include "csmr.setup" . | fromJson).backsUp }},backup{{ end }}
{{- end -}}
