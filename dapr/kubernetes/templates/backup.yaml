{{- define "daprdynamo.backupPod" }}
{{- $arguments := .arguments }}
{{- $addresses := .addresses }}
{{- $selector := .selector }}
{{- $isFollower := .isFollower }}
{{- with .root }}
{{- $backup := .Values.backup }}
{{- $s3 := $backup.s3 | default dict -}}
metadata:
  labels: {{- include "daprdynamo.podLabels" (dict "selector" $selector "users" $backup.podLabels) | nindent 4 }}
  {{- with $backup.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if $isFollower }}
  # The last increment may take as long as the tool's --timeout.
  terminationGracePeriodSeconds: 70
  {{- else }}
  # Keep the pod of a failed attempt, because its log names the reason.
  restartPolicy: Never
  {{- end }}
  {{- include "daprdynamo.podAccount" . | nindent 2 }}
  securityContext: {{- toYaml .Values.nodes.podSecurityContext | nindent 4 }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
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
      args: {{ $arguments | toJson }}
      env:
        {{- if not $isFollower }}
        - name: JOB_NAME
          valueFrom:
            fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}
        {{- end }}
        - name: DAPRDYNAMO_ADDRESS
          value: {{ join "," $addresses | quote }}
        {{- if not .Values.tokens.anonymousClients }}
        {{- include "daprdynamo.token" (dict "root" . "variable" "DAPRDYNAMO_API_TOKEN" "key" "api-token") | nindent 8 }}
        {{- end }}
        {{- with $s3.endpoint }}
        - {name: AWS_ENDPOINT_URL_S3, value: {{ . | quote }}}
        {{- end }}
        {{- with $s3.addressing }}
        - {name: DAPRDYNAMO_S3_ADDRESSING, value: {{ . | quote }}}
        {{- end }}
        {{- with $s3.region }}
        - {name: AWS_REGION, value: {{ . | quote }}}
        {{- end }}
      {{- with $s3.existingSecret }}
      envFrom:
        - secretRef: {name: {{ . | quote }}}
      {{- end }}
      securityContext: {{- include "daprdynamo.containerSecurity" . | nindent 8 }}
      {{- with $backup.resources }}
      resources: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        {{- if not $s3.url }}
        - {name: backups, mountPath: /backups}
        {{- end }}
        - {name: tmp, mountPath: /tmp}
  volumes:
    {{- if not $s3.url }}
    - name: backups
      persistentVolumeClaim:
        claimName: {{ required "A backup requires backup.existingClaim or backup.s3.url." $backup.existingClaim | quote }}
    {{- end }}
    - name: tmp
      emptyDir: {}
{{- end }}
{{- end }}
{{- $backup := .Values.backup | default dict }}
{{- if or $backup.enabled $backup.follow }}
{{- $name := include "daprdynamo.fullname" . }}
{{- $labels := dict "root" . "component" "backup" }}
{{- $selector := include "daprdynamo.selector" $labels | fromYaml }}
{{- $s3 := $backup.s3 | default dict }}
{{- if and $s3.url $backup.existingClaim }}
{{- fail "Set either backup.existingClaim or backup.s3.url, not both." }}
{{- end }}
{{- if and (not $s3.url) (or $s3.endpoint $s3.addressing $s3.region $s3.existingSecret $s3.encryption $s3.kmsKey) }}
{{- fail "The other values of backup.s3 require backup.s3.url." }}
{{- end }}
{{- if and $s3.kmsKey (ne ($s3.encryption | default "") "aws:kms") }}
{{- fail "backup.s3.kmsKey requires backup.s3.encryption=aws:kms." }}
{{- end }}
{{- /* Without pruning, a file on the volume is named after its job, which ends with its time in minutes since 1970. */}}
{{- $isNamedAfterJob := and (empty $backup.keep) (not $backup.follow) }}
{{- $arguments := list "backup" ($s3.url | default (ternary "/backups/$(JOB_NAME).backup" "/backups" $isNamedAfterJob)) }}
{{- if eq (toString $backup.consistent) "false" }}
{{- $arguments = append $arguments "--allow-inconsistent" }}
{{- end }}
{{- with $backup.keep }}
{{- $arguments = append $arguments (printf "--keep=%d" (int .)) }}
{{- end }}
{{- with $s3.encryption }}
{{- $arguments = append $arguments (printf "--s3-encryption=%s" .) }}
{{- end }}
{{- with $s3.kmsKey }}
{{- $arguments = append $arguments (printf "--s3-kms-key=%s" .) }}
{{- end }}
{{- /* The service can lead to a dead or frozen node until its probes fail, so also name some pods. */}}
{{- $addresses := list (printf "http://%s.%s.svc:5081" $name .Release.Namespace) }}
{{- range $index := until (min 3 .Values.nodes.count | int) }}
{{- $pod := printf (ternary "%s-%d-0" "%s-%d" (eq $.Values.nodes.transport "Dapr")) $name $index }}
{{- $addresses = append $addresses (printf "http://%s.%s-nodes.%s.svc:5081" $pod $name $.Release.Namespace) }}
{{- end }}
{{- /* With a follower, backup.arguments are its own, such as --interval, which the job would reject. */}}
{{- $allArguments := concat $arguments ($backup.arguments | default list) }}
{{- $arguments = ternary $arguments $allArguments (not (empty $backup.follow)) }}
{{- $pod := dict "root" . "addresses" $addresses "selector" $selector }}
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
  {{- if $backup.follow }}
  # The follower makes the backups. This job remains as the template of a restore, and of a single backup.
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template: {{- include "daprdynamo.backupPod" (merge (dict "arguments" $arguments) $pod) | nindent 8 }}
{{- if $backup.follow }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
spec:
  replicas: 1
  # The next pod continues the chain only after the previous one has saved its last increment.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  {{- $follower := dict "arguments" (append $allArguments "--follow") "isFollower" true }}
  template: {{- include "daprdynamo.backupPod" (merge $follower $pod) | nindent 4 }}
{{- end }}
{{- end }}
