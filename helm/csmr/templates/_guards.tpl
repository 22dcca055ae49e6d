{{/* Checks against the release that runs. Each refuses an upgrade before anything is changed. 'helm template' sees no release, so they pass there. */}}

{{/* Kubernetes lets nobody change the claims of a StatefulSet. Helm would find out in the middle of an upgrade, when the gateways have the new version: so nothing is begun. */}}
{{- define "csmr.claimsStay" -}}
{{- with lookup "apps/v1" "StatefulSet" .root.Release.Namespace .name -}}
{{- $spec := (index .spec.volumeClaimTemplates 0).spec -}}
{{- $is := dict "storageSize" (toString $spec.resources.requests.storage) "storageClass" ($spec.storageClassName | default "") "accessMode" (index $spec.accessModes 0) -}}
{{- range $key, $wanted := $.wanted -}}
{{- $known := get $is $key -}}
{{- if ne (include "csmr.bytes" $known) (include "csmr.bytes" $wanted) -}}
{{- fail (printf "%s.%s is '%s', and the volumes of this release were made with '%s'. Kubernetes lets no upgrade change the claims of a StatefulSet, so nothing was changed. Give '%s' again; or run 'kubectl --namespace %s delete statefulset %s --cascade=orphan', which leaves the pods and their volumes alone, and then upgrade (docs/operate/kubernetes.md, Repair)" $.path $key $wanted $known $known $.root.Release.Namespace $.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Pods of one cluster that differ in these never find together: an upgrade would stop at its first replica, with one of them gone. */}}
{{- define "csmr.clusterStays" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-replica" (include "csmr.fullname" .)) -}}
{{- $version := dig "metadata" "labels" "app.kubernetes.io/version" $.Chart.AppVersion . -}}
{{- if and (semverCompare "<1.3.0-0" $version) (gt (int .spec.replicas) 0) -}}
{{- fail (printf "the release runs version %s, and pods of this version join only those of 1.3.0 and later. Nothing was changed. Upgrade to 1.3.0 first and run 'csmr upgrade finish'. Or make a checkpoint, run '%s', and then upgrade" $version (include "csmr.stopCommand" $)) -}}
{{- end -}}
{{- $args := (index .spec.template.spec.containers 0).args -}}
{{- $cluster := printf "--cluster=%s" (include "csmr.clusterName" $) -}}
{{- if not (has $cluster $args) -}}
{{- range $args }}{{ if hasPrefix "--cluster=" . -}}
{{- fail (printf "the cluster is called '%s', and its volumes belong to it: set clusterName to that again. Nothing was changed" (trimPrefix "--cluster=" .)) -}}
{{- end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $setup := include "csmr.setup" . | fromJson -}}
{{- $has := $setup.running -}}
{{- $secret := $has.siloSecret | default "" -}}
{{- $changed := "" -}}
{{- $areOwn := and $secret $setup.siloSecret (not (include "csmr.isSecretOfChart" (list . $secret))) (not (include "csmr.isSecretOfChart" (list . $setup.siloSecret))) -}}
{{- if and (ne $secret $setup.siloSecret) (not $areOwn) }}{{ $changed = "TLS between servers (tls.betweenServers, tls.issuer, tls.siloSecret)" }}{{ end -}}
{{- if ne ($has.seeds | default "") (ternary (include "csmr.seeds" .) "" (eq $setup.kind "seeds")) }}{{ $changed = "membership.kind or membership.seeds" }}{{ end -}}
{{- if and $changed $has.isRunning -}}
{{- fail (printf "%s can only change while the cluster is stopped, because old and new pods would not find each other. Nothing was changed. Run '%s' and then upgrade" $changed (include "csmr.stopCommand" .)) -}}
{{- end -}}
{{- end -}}

{{/* The command that stops all servers of the release. */}}
{{- define "csmr.stopCommand" -}}
{{- $name := include "csmr.fullname" . -}}
{{- $backup := ternary "" (printf " deployment/%s-backup" $name) (empty (lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-backup" $name))) -}}
{{- printf "kubectl --namespace %s scale statefulset/%s-replica deployment/%s-gateway%s --replicas=0" .Release.Namespace $name $name $backup -}}
{{- end -}}

{{/* Whether the operator skips a check: by the number of this revision, which --reuse-values cannot carry into later upgrades, or always. */}}
{{- define "csmr.isSkipped" -}}
{{- $given := include "csmr.amount" (.value | default "") -}}
{{- if or (eq $given "always") (eq $given (toString .root.Release.Revision)) }}true{{ end -}}
{{- end -}}

{{/*
Kubernetes replaces replica pods from the highest number on, and does not look at those with lower numbers. So it would stop a ready pod while another one is missing, which
may take a majority. If the pods that are not ready have the highest numbers, they are replaced first: that is how an upgrade repairs a failed one.
*/}}
{{- define "csmr.noPodIsMissing" -}}
{{- $root := .root -}}
{{- $running := lookup "apps/v1" "StatefulSet" $root.Release.Namespace .name -}}
{{- $ready := int (dig "status" "readyReplicas" 0 $running) -}}
{{- $isReplaced := ne (dig "metadata" "annotations" "checksum/pod" "" $running) .checksum -}}
{{- $isSkipped := include "csmr.isSkipped" (dict "root" $root "value" ($root.Values.checks).skipMissingPods) -}}
{{- if and $isReplaced (not $isSkipped) (gt $ready 0) (lt $ready (int (dig "spec" "replicas" 0 $running))) -}}
{{- $missing := "" -}}
{{- range $i := until (min (int $root.Values.replica.count) (int $running.spec.replicas) | int) -}}
{{- $name := printf "%s-%d" $.name $i -}}
{{- $pod := lookup "v1" "Pod" $root.Release.Namespace $name -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" list $pod }}{{ $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) }}{{ end -}}
{{- if not $isReady -}}
{{- $missing = $missing | default $name -}}
{{- else if $missing -}}
{{- fail (printf "%s is not ready, and this upgrade would stop %s before it repairs that pod. Two missing pods can stop a group, so nothing was changed. Make the pod ready first, or go on with --set checks.skipMissingPods=%d" $missing $name $root.Release.Revision) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Helm 4 does not overwrite a field that another program has set, such as kubectl. It would find out in the middle of an upgrade, when the other objects are changed.
This checks the fields that 'kubectl scale' and 'kubectl set image' write.
*/}}
{{- define "csmr.noConflict" -}}
{{- $root := .root -}}
{{- $running := lookup "apps/v1" .kind $root.Release.Namespace .name -}}
{{- $owners := dig "metadata" "managedFields" list $running -}}
{{- $isApplied := false -}}
{{- range $owners }}{{ $isApplied = or $isApplied (eq .operation "Apply") }}{{ end -}}
{{- $isSkipped := include "csmr.isSkipped" (dict "root" $root "value" ($root.Values.checks).skipConflicts) -}}
{{- if and $isApplied (not $isSkipped) (not (hasPrefix "v3." $root.Capabilities.HelmVersion.Version)) -}}
{{- $advice := printf "Helm would fail with a conflict in the middle of the upgrade, so nothing was changed. To overwrite it, add --force-conflicts --set checks.skipConflicts=%d" $root.Release.Revision -}}
{{- $container := index $running.spec.template.spec.containers 0 -}}
{{- $image := include "csmr.image" $root -}}
{{- range $owners -}}
{{- if and (eq .operation "Update") (ne (.manager | default "") "helm") -}}
{{- $fields := dig "fieldsV1" "f:spec" dict . -}}
{{- $hasCount := or (hasKey $fields "f:replicas") (eq (.subresource | default "") "scale") -}}
{{- if and $hasCount $.count (ne (int $running.spec.replicas) (int $.count)) -}}
{{- fail (printf "%s was scaled to %d without Helm, and %s is %s. %s" $.name (int $running.spec.replicas) $.path $.count $advice) -}}
{{- end -}}
{{- $ofContainer := dig "f:template" "f:spec" "f:containers" (printf "k:{\"name\":%q}" $container.name) dict $fields -}}
{{- if and (hasKey $ofContainer "f:image") (ne $container.image $image) -}}
{{- fail (printf "%s got the image %s without Helm, and the values name %s. %s" $.name $container.image $image $advice) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Whether the servers that run move replicas by themselves. A composition that says so counts before the flag. */}}
{{- define "csmr.runsBalanced" -}}
{{- $has := (include "csmr.setup" . | fromJson).running -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-replica" (include "csmr.fullname" .)) -}}
{{- $composition := dict -}}
{{- range dig "spec" "template" "spec" "volumes" list $running }}{{ if eq .name "manifest" -}}
{{- $composition = dig "data" (base $has.manifest) "" (lookup "v1" "ConfigMap" $.Release.Namespace .configMap.name) | fromYaml -}}
{{- end }}{{ end -}}
{{- if hasKey $composition "balance" }}{{ if ne (toString ($composition.balance).replicas) "false" }}true{{ end }}{{ else if eq ($has.balance | default "") "on" }}true{{ end -}}
{{- end -}}

{{/* The replica pods that this upgrade takes away, with commas. The pods' check of the manifest names all nodes, also if the StatefulSet was scaled by hand. */}}
{{- define "csmr.podsThatGo" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-replica" (include "csmr.fullname" .)) -}}
{{- $going := list -}}
{{- range .spec.template.spec.initContainers }}{{ if eq .name "check-manifest" }}{{ $going = splitList "," (last .args) }}{{ end }}{{ end -}}
{{- range splitList "," (include "csmr.replicaNames" $) }}{{ $going = without $going . }}{{ end -}}
{{- join "," $going -}}
{{- end -}}
{{- end -}}
