{{- $backup := .Values.backup | default dict }}
{{- if $backup.enabled }}
{{- $name := include "daprdynamo.fullname" . }}
{{- $labels := dict "root" . "component" "backup" }}
{{- $selector := include "daprdynamo.selector" $labels | fromYaml }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | default "0 3 * * *" | quote }}
  {{- with $backup.timeZone }}
  timeZone: {{ . | quote }}
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata:
          labels: {{- include "daprdynamo.podLabels" (dict "selector" $selector "users" $backup.podLabels) | nindent 12 }}
          {{- with $backup.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          # Keep the pod of a failed attempt, because its log names the reason.
          restartPolicy: Never
          {{- include "daprdynamo.podAccount" . | nindent 10 }}
          securityContext: {{- toYaml .Values.nodes.podSecurityContext | nindent 12 }}
          {{- with .Values.image.pullSecrets }}
          imagePullSecrets: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- range $field := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
          {{- with get $backup $field }}
          {{ $field }}: {{ toJson . }}
          {{- end }}
          {{- end }}
          containers:
            - name: backup
              image: {{ include "daprdynamo.image" (dict "root" . "component" "tool") }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              # Each job writes its own file. The name of a scheduled job ends with its time, in minutes since 1970.
              args: {{ concat (list "backup" "/backups/$(JOB_NAME).backup") ($backup.arguments | default list) | toJson }}
              env:
                - name: JOB_NAME
                  valueFrom:
                    fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}
                - name: DAPRDYNAMO_ADDRESS
                  value: http://{{ $name }}.{{ .Release.Namespace }}.svc:5081
                {{- if not .Values.tokens.anonymousClients }}
                {{- include "daprdynamo.token" (dict "root" . "variable" "DAPRDYNAMO_API_TOKEN" "key" "api-token") | nindent 16 }}
                {{- end }}
              securityContext: {{- include "daprdynamo.containerSecurity" . | nindent 16 }}
              {{- with $backup.resources }}
              resources: {{- toYaml . | nindent 16 }}
              {{- end }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tmp, mountPath: /tmp}
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: {{ required "backup.enabled=true requires backup.existingClaim." $backup.existingClaim | quote }}
            - name: tmp
              emptyDir: {}
{{- end }}
