{{- if .Values.portal.enabled }}
{{- $name := include "daprdynamo.fullname" . }}
{{- $throughDapr := eq .Values.nodes.transport "Dapr" }}
{{- $labels := dict "root" . "component" "portal" }}
{{- $selector := include "daprdynamo.selector" $labels | fromYaml }}
{{- $sidecar := dict }}
{{- if $throughDapr }}
{{- $sidecar = dict "root" . "appId" (printf "%s-portal" $name) "port" 6080 "protocol" "http" "stopSeconds" 20 }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-portal
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
spec:
  # Only one replica, because an open page depends on state in the portal instance that served it.
  replicas: 1
  strategy:
    type: {{ .Values.portal.existingClaim | empty | ternary "RollingUpdate" "Recreate" }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "daprdynamo.podLabels" (dict "selector" $selector "users" .Values.portal.podLabels) | nindent 8 }}
      annotations:
        {{- $pod := dict "root" . "component" "portal" "port" 5080 "sidecar" $sidecar "users" .Values.portal.podAnnotations }}
        {{- include "daprdynamo.podAnnotations" $pod | nindent 8 }}
    spec:
      {{- include "daprdynamo.podAccount" . | nindent 6 }}
      securityContext: {{- toYaml .Values.nodes.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $field := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values.portal $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      containers:
        - name: portal
          image: {{ include "daprdynamo.image" $labels }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            {{- include "daprdynamo.tokenVariables" $labels | trim | nindent 12 }}
            {{- $settings := dict "Transport" .Values.nodes.transport }}
            {{- range $index := until (min 3 .Values.nodes.count | int) }}
            {{- $id := printf "%s-%d" $name $index }}
            {{- $_ := set $settings (printf "Nodes:%d" $index) ($throughDapr | ternary $id (printf "%s=http://%s.%s-nodes.%s.svc:5081" $id $id $name $.Release.Namespace)) }}
            {{- end }}
            {{- if $throughDapr }}
            # The port that the sidecar calls.
            - name: APP_PORT
              value: "6080"
            {{- end }}
            {{- include "daprdynamo.settings" (dict "section" "Portal" "users" .Values.portal.settings "charts" $settings) | trim | nindent 12 }}
            {{- with .Values.portal.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 5080}
          # Checks only liveness, so that the portal stays reachable when the nodes are down.
          readinessProbe:
            httpGet: {path: /healthz/live, port: http}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthz/live, port: http}
            initialDelaySeconds: 30
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext: {{- include "daprdynamo.containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.portal.resources | nindent 12 }}
          volumeMounts:
            - {name: home, mountPath: /home/app}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tokens.reload }}
            - {name: daprdynamo-tokens, mountPath: /run/daprdynamo, readOnly: true}
            {{- end }}
            {{- with .Values.portal.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: home
          {{- if .Values.portal.existingClaim }}
          persistentVolumeClaim: {claimName: {{ .Values.portal.existingClaim }}}
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: tmp
          emptyDir: {}
        {{- if .Values.tokens.reload }}
        {{- include "daprdynamo.tokenVolume" $labels | nindent 8 }}
        {{- end }}
        {{- with .Values.portal.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-portal
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
  {{- with .Values.portal.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.portal.service.type }}
  selector: {{- include "daprdynamo.selector" $labels | nindent 4 }}
  ports:
    - {name: http, port: 5080, targetPort: http}
{{- end }}
