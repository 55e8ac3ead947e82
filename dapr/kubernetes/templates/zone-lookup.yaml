{{- if eq (include "daprdynamo.zoneSource" .) "lookup" }}
{{- /* These resources belong to no namespace, so their name includes it. */}}
{{- $name := printf "%s-%s-zone-lookup" .Release.Namespace (include "daprdynamo.fullname" .) }}
{{- $labels := dict "root" . "component" "node" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ $name }}"}
subjects:
  - kind: ServiceAccount
    name: {{ include "daprdynamo.serviceAccountName" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
