{{- if .Values.networkPolicy.enabled }}
{{- $setup := include "csmr.setup" . | fromJson }}
{{- range $component := splitList "," (include "csmr.components" .) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "csmr.fullname" $ }}-{{ $component }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
spec:
  podSelector:
    matchLabels:
      {{- include "csmr.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Silos among each other. Probes come from the host, which network policies let through.
    - from:
        {{- include "csmr.silos" $ | nindent 8 }}
      ports:
        - {protocol: TCP, port: silo}
        {{- if and $setup.seeds (eq $component "replica") }}
        - {protocol: TCP, port: seeds}
        {{- end }}
    {{- with $.Values.networkPolicy.orleansClients }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {protocol: TCP, port: orleans}
    {{- end }}
    {{- if eq $component "gateway" }}
    - from:
        {{- with $.Values.networkPolicy.callers }}
        {{- toYaml . | nindent 8 }}
        # The pods of 'helm test' and of the check before scaling down.
        - podSelector:
            matchLabels:
              {{- include "csmr.selector" $ | nindent 14 }}
              app.kubernetes.io/component: test
        {{- else }}
        - podSelector: {}
        {{- end }}
      ports:
        - {protocol: TCP, port: http}
        {{- if include "csmr.workflowPort" $ }}
        - {protocol: TCP, port: workflows}
        {{- end }}
    {{- if (include "csmr.application" $ | fromJson).port }}
        - {protocol: TCP, port: application}
    {{- with $.Values.application.callers }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {protocol: TCP, port: application}
    {{- end }}
    {{- end }}
    {{- else if eq $component "replica" }}
    # The pod of 'helm test' asks each replica pod whether it is ready.
    - from:
        - podSelector:
            matchLabels:
              {{- include "csmr.selector" $ | nindent 14 }}
              app.kubernetes.io/component: test
      ports:
        - {protocol: TCP, port: probes}
    {{- end }}
    {{- with $.Values.metrics.scrapers }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - {protocol: TCP, port: http}
    {{- end }}
  egress:
    - to:
        {{- include "csmr.silos" $ | nindent 8 }}
      ports:
        # By number: some network plugins look a name up among all pods of the cluster, and another application may mean another port by it.
        - {protocol: TCP, port: 11111}
        {{- if $setup.seeds }}
        - {protocol: TCP, port: 11112}
        {{- end }}
    {{- if and $setup.readsZone (eq $component "replica") }}
    # The Kubernetes API, for the pod's zone.
    {{- toYaml ($.Values.networkPolicy.kubernetesApi | default (include "csmr.anyAddress" (list 443 6443 8443) | fromYamlArray)) | nindent 4 }}
    {{- end }}
    {{- if and (eq $component "backup") (or (($.Values.backup).to) (hasPrefix "s3://" (($.Values.backup).restoreFrom | default ""))) }}
    {{- $url := urlParse ((($.Values.backup).s3).endpoint | default "https://s3") }}
    {{- include "csmr.anyAddress" (list (regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (ternary 80 443 (eq $url.scheme "http")))) | nindent 4 }}
    {{- if (($.Values.backup).s3).serviceAccount }}
    # The keys of the service account: from STS for a web identity, or from the agent of EKS Pod Identity.
    {{- include "csmr.anyAddress" (list 443) | nindent 4 }}
    - to:
        - ipBlock: {cidr: 169.254.170.23/32}
        - ipBlock: {cidr: "fd00:ec2::23/128"}
      ports:
        - {protocol: TCP, port: 80}
    {{- end }}
    {{- end }}
    {{- with $.Values.traces.otlp }}
    - ports:
        - {protocol: TCP, port: {{ regexFind "[0-9]+$" . }}}
    {{- end }}
    {{- with $.Values.networkPolicy.egress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    # DNS. The pods of OpenShift's listen at 5353, and policies see the pod's port.
    - ports:
        {{- range list 53 5353 }}
        - {protocol: UDP, port: {{ . }}}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
    {{- if not $setup.seeds }}
    - ports:
        - {protocol: TCP, port: {{ ternary $.Values.networkPolicy.postgresPort 5432 (ne $.Values.postgres.existingSecret "") | int64 }}}
      {{- if not $.Values.postgres.existingSecret }}
      to:
        - podSelector:
            matchLabels:
              {{- include "csmr.selector" $ | nindent 14 }}
              app.kubernetes.io/component: postgres
      {{- else if $.Values.networkPolicy.postgres }}
      to:
        {{- toYaml $.Values.networkPolicy.postgres | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- define "csmr.silos" -}}
{{- range $i, $component := splitList "," (include "csmr.components" .) -}}
{{- if $i }}{{ "\n" }}{{ end -}}
- podSelector:
    matchLabels:
      {{- include "csmr.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
{{- end -}}
{{- end -}}
{{- define "csmr.anyAddress" -}}
- ports:
    {{- range . }}
    - {protocol: TCP, port: {{ . }}}
    {{- end }}
{{- end -}}
