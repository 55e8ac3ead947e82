{{- $name := include "daprdynamo.fullname" . }}
{{- $labels := dict "root" . "component" "node" }}
# Balances client requests across all nodes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "daprdynamo.selector" $labels | nindent 4 }}
  ports:
    - {name: http, port: 5081, targetPort: http}
---
# A headless service through which nodes address each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "daprdynamo.selector" $labels | nindent 4 }}
  ports:
    - {name: http, port: 5081, targetPort: http}
