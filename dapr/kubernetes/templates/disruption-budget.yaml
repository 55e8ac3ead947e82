apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "daprdynamo.fullname" . }}
  labels: {{- include "daprdynamo.labels" (dict "root" . "component" "node") | nindent 4 }}
spec:
  # Evict only one node at a time, so that a majority of every key's replicas stays available.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "daprdynamo.selector" (dict "root" . "component" "node") | nindent 6 }}
