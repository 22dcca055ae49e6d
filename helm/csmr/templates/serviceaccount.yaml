apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "csmr.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
automountServiceAccountToken: false
{{- if (include "csmr.setup" . | fromJson).readsZone }}
---
# A replica pod reads its zone from the endpoints of its service. Reading its host would need rights in the whole cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "csmr.fullname" . }}-zone
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
rules:
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "csmr.fullname" . }}-zone
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "csmr.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "csmr.fullname" . }}-zone}
subjects:
  - {kind: ServiceAccount, name: {{ include "csmr.fullname" . | quote }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
