{{/* The values of the team's program, as JSON. After --reuse-values of an older chart, they have no defaults. */}}
{{- define "csmr.application" -}}
{{- $given := .Values.application | default dict -}}
{{- $folder := $given.folder | default "/machines" -}}
{{- $port := ternary (dig "port" 8000 $given) 0 (not (empty $given.command)) | int -}}
{{- if has $port (list 8080 8081 11111 30000) -}}
{{- fail (printf "application.port is %d, which the server in the same pod uses: take another one, such as 8000" $port) -}}
{{- end -}}
{{- if and $given.assemblies .Values.manifest.existingConfigMap -}}
{{- fail "application.assemblies cannot be added to manifest.existingConfigMap: list them there under 'assemblies', with absolute paths" -}}
{{- end -}}
{{- $assemblies := list -}}
{{- range $given.assemblies }}{{ $assemblies = append $assemblies (ternary . (printf "%s/%s" $folder .) (isAbs .) | clean) }}{{ end -}}
{{- dict "command" $given.command "folder" $folder "assemblies" $assemblies "port" $port | toJson -}}
{{- end -}}

{{/* The server's flags as CSMR_ variables, because the command line belongs to the program. It gets the flags as YAML. */}}
{{- define "csmr.flagsAsVariables" -}}
{{- range fromYamlArray . }}
{{- $parts := splitn "=" 2 . }}
- name: CSMR_{{ trimPrefix "--" $parts._0 | replace "-" "_" | upper }}
  value: {{ $parts._1 | quote }}
{{- end }}
{{- end -}}
