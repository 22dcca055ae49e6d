{{/*
What the values 'auto' mean, as JSON. A release that runs keeps what it has, and a new one gets everything. 'helm template' cannot tell the two apart, so
there the values must say it: membership.kind=seeds gives the upkeep and the backups of a new one. Values may be missing, because --reuse-values brings those of an earlier chart.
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
{{- range $pod.containers }}{{ range .env }}{{ if eq .name "CSMR_OPEN" }}{{ $_ := set $has "open" .value }}{{ end }}{{ end }}{{ end -}}
{{- range $pod.volumes }}{{ if eq .name "silo-tls" }}{{ $_ := set $has "siloSecret" .secret.secretName }}{{ end }}{{ end -}}

{{- $namesDatabase := or .Values.postgres.existingSecret .Values.postgres.trial.existingSecret -}}
{{- if not $canLook }}{{ include "csmr.nothingIsGuessed" . }}{{ end -}}
{{- $usual := $has.clustering | default (ternary "postgres" "seeds" (not (empty $namesDatabase))) -}}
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
{{- /* Without the flag, the default of the server counts. */ -}}
{{- $minutes := include "csmr.unlessAuto" (list (.Values.upkeep).verifyMinutes (get $has "verify-minutes" | default (ternary "10" "" $isNew))) -}}

{{- $backup := .Values.backup | default dict -}}
{{- $usual = or $isNew $backup.to $backup.restoreFrom (lookup "apps/v1" "Deployment" $space (printf "%s-backup" $name)) | empty | not -}}
{{- $backsUp := eq "true" (include "csmr.unlessAuto" (list $backup.enabled $usual)) -}}
{{- if and $backup.restoreFrom (not $backsUp) }}{{ fail "backup.restoreFrom needs the backup pod: leave backup.enabled=false out" }}{{ end -}}

{{- $suffix := ternary "tls" "issued" (empty .Values.tls.issuer) -}}
{{- $usual = or $has.siloSecret $isNew | empty | not -}}
{{- $makesSilo := and (not .Values.tls.siloSecret) (eq "true" (include "csmr.unlessAuto" (list .Values.tls.betweenServers $usual))) -}}
{{- $makesRest := and (not .Values.tls.secret) (not (empty .Values.tls.rest)) -}}
{{- if and (or $makesSilo $makesRest) (not .Values.tls.issuer) (not $canLook) -}}
{{- fail "the chart cannot see the cluster, so it would make other certificates each time. Give tls.issuer for cert-manager, or tls.secret and tls.siloSecret. For a dry run, use --dry-run=server" -}}
{{- end -}}

{{- $setup := dict "running" $has "kind" $kind "seeds" $seeds "balances" $balances "verifyMinutes" $minutes "backsUp" $backsUp -}}
{{- $_ := set $setup "hasTrial" (and (eq $kind "postgres") (not .Values.postgres.existingSecret)) -}}
{{- $needsZone := and $balances (ne .Values.replica.spreadOverZones "off") -}}
{{- /* From 1.35 on, Kubernetes copies a host's zone to its pods. 'helm template' only guesses the version. */ -}}
{{- $hasLabel := and $canLook (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) -}}
{{- $_ = set $setup "hasZoneLabel" (and $needsZone $hasLabel) -}}
{{- $_ = set $setup "readsZone" (and $needsZone (not $hasLabel)) -}}
{{- $_ = set $setup "siloSecret" (ternary (printf "%s-silo-%s" $name $suffix) .Values.tls.siloSecret $makesSilo) -}}
{{- $_ = set $setup "restSecret" (ternary (printf "%s-rest-%s" $name $suffix) .Values.tls.secret $makesRest) -}}

{{- /* Only the operator opens a port. A release of an earlier chart may be open without that, and closing it would stop its callers. */ -}}
{{- $wasOpen := splitList "," ($has.open | default "") -}}
{{- $asked := list -}}
{{- $access := include "csmr.unlessAuto" (list .Values.access.open "auto") -}}
{{- if and $running (eq $access "auto") (not .Values.access.secret) (not $has.access) (not (has "rest" $wasOpen)) -}}
{{- $asked = append $asked "Its REST interface has no access control. Add --set access.open=true to keep it open for now, or access.open=false if its callers can stop until they have the new key." -}}
{{- end -}}
{{- $tls := include "csmr.unlessAuto" (list .Values.tls.betweenServers "auto") -}}
{{- if and $running (eq $tls "auto") (not $setup.siloSecret) (not (has "servers" $wasOpen)) -}}
{{- $asked = append $asked "Its servers have no TLS. Add --set tls.betweenServers=false to keep them open, or stop the cluster and set it to true." -}}
{{- end -}}
{{- with $asked }}{{ fail (printf "this release is open to everybody who reaches it. %s Nothing was changed (docs/operate/kubernetes.md, Close an open release)" (join " " .)) }}{{ end -}}
{{- $open := list -}}
{{- if and (not .Values.access.secret) (or (eq $access "true") (and (eq $access "auto") (has "rest" $wasOpen))) }}{{ $open = append $open "rest" }}{{ end -}}
{{- $_ = set $setup "accessSecret" (.Values.access.secret | default (ternary "" (printf "%s-access" $name) (has "rest" $open))) -}}
{{- $_ = set $setup "keySecret" (ternary (printf "%s-keys" $name) "" (and $canLook (not .Values.access.secret))) -}}
{{- if not $setup.siloSecret -}}
{{- $open = append $open "servers" -}}
{{- if or .Values.networkPolicy.orleansClients (not .Values.networkPolicy.enabled) }}{{ $open = append $open "clients" }}{{ end -}}
{{- end -}}
{{- $_ = set $setup "open" (join "," $open) -}}
{{- $_ = set . "setup" (toJson $setup) -}}
{{- end -}}
{{- .setup -}}
{{- end -}}

{{/* Without a look at the cluster, a guess would leave a new release without backups or TLS, or break one that runs. */}}
{{- define "csmr.nothingIsGuessed" -}}
{{- $backup := .Values.backup | default dict -}}
{{- $isNew := eq (toString (.Values.membership).kind) "seeds" -}}
{{- $needed := list
  (list (.Values.membership).kind (or .Values.postgres.existingSecret .Values.postgres.trial.existingSecret) "membership.kind (seeds or postgres)")
  (list (.Values.upkeep).balance $isNew "upkeep.balance (true or false)")
  (list (.Values.upkeep).verifyMinutes $isNew "upkeep.verifyMinutes (10, or 0 for never)")
  (list $backup.enabled (or $isNew $backup.to $backup.restoreFrom) "backup.enabled (true or false)")
  (list .Values.tls.betweenServers .Values.tls.siloSecret "tls.siloSecret or tls.betweenServers (true with tls.issuer, or false for open ports)")
  (list "auto" (or .Values.access.secret (eq (toString .Values.access.open) "true")) "access.secret (or access.open=true, for no access control)") -}}
{{- $missing := list -}}
{{- range $needed }}{{ if and (eq "auto" (include "csmr.unlessAuto" (list (first .) "auto"))) (not (index . 1)) }}{{ $missing = append $missing (last .) }}{{ end }}{{ end -}}
{{- with $missing -}}
{{- fail (printf "the chart cannot see the cluster, as under Argo CD, so it does not guess. Set %s. For a release that runs, give what it has (docs/operate/kubernetes.md). For a dry run, use --dry-run=server" (join "; " .)) -}}
{{- end -}}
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
