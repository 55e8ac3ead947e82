{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "daprdynamo.serviceAccountName" . | quote }}
  labels: {{- include "daprdynamo.labels" (dict "root" . "component" "service-account") | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
