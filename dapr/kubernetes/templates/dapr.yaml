{{- $throughDapr := eq .Values.nodes.transport "Dapr" }}
{{- if or $throughDapr .Values.dapr.enabled }}
{{- $name := include "daprdynamo.fullname" . }}
# Disables sidecar retries, which could deliver a write twice. Nodes and clients have their own retry logic.
apiVersion: dapr.io/v1alpha1
kind: Resiliency
metadata:
  name: {{ $name }}
  labels: {{- include "daprdynamo.labels" (dict "root" . "component" "node") | nindent 4 }}
spec:
  policies:
    retries:
      never: {policy: constant, duration: 1s, maxRetries: 0}
  targets:
    apps:
      {{ $name }}: {retry: never}
      {{- if $throughDapr }}
      {{- range $index := until (int .Values.nodes.count) }}
      {{ $name }}-{{ $index }}: {retry: never}
      {{- end }}
      {{- end }}
{{- if $throughDapr }}
---
# Gives applications one app ID for the whole cluster: a call to it can go to any node. A node's own app ID reaches only that node.
apiVersion: dapr.io/v1alpha1
kind: HTTPEndpoint
metadata:
  name: {{ $name }}
  labels: {{- include "daprdynamo.labels" (dict "root" . "component" "node") | nindent 4 }}
spec:
  baseUrl: http://{{ $name }}.{{ .Release.Namespace }}.svc:5081
{{- end }}
{{- end }}
