{{- if .Values.networkPolicy.enabled }}
{{- $throughDapr := eq .Values.nodes.transport "Dapr" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "daprdynamo.fullname" . }}
  labels: {{- include "daprdynamo.labels" (dict "root" . "component" "node") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "daprdynamo.selector" (dict "root" . "component" "node") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- range $component := list "node" "portal" }}
        - podSelector:
            matchLabels: {{- include "daprdynamo.selector" (dict "root" $ "component" $component) | nindent 14 }}
        {{- end }}
    - ports:
        - port: 5081
        {{- if or $throughDapr .Values.dapr.enabled }}
        # The port on which sidecars call each other.
        - port: 50002
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from: {{- toYaml . | nindent 8 }}
        {{- if or ($.Values.backup).enabled ($.Values.backup).follow }}
        - podSelector:
            matchLabels: {{- include "daprdynamo.selector" (dict "root" $ "component" "backup") | nindent 14 }}
        {{- end }}
      {{- end }}
{{- end }}
