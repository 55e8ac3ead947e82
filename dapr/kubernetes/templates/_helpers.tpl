{{/*
"helm upgrade --reuse-values" does not add the defaults of a newer chart, so a value that the installed chart lacks may be nil.
Read such values as (.Values.serviceAccount).name, and repeat their default here.
*/}}

{{/* The prefix of all names. Node IDs, app IDs and pod names are derived from it, and are limited to 63 characters. */}}
{{- define "daprdynamo.fullname" -}}
{{- $name := .Values.fullnameOverride | default (contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name)) -}}
{{- $name | lower | replace "." "-" | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{- define "daprdynamo.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "daprdynamo.labels" -}}
{{ include "daprdynamo.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version | replace "+" "_" }}
{{- end }}

{{/* A pod's labels: the selector labels plus the user's labels, which must not override them. */}}
{{- define "daprdynamo.podLabels" -}}
{{- range $name, $_ := .users }}
{{- if hasKey $.selector $name }}
{{- fail (printf "podLabels cannot set %s: the chart selects pods by that label." $name) }}
{{- end }}
{{- end }}
{{- merge (dict) .selector (.users | default dict) | toYaml }}
{{- end }}

{{- define "daprdynamo.image" -}}
{{- $values := get (dict "node" .root.Values.nodes "portal" .root.Values.portal "tool" .root.Values.backup) .component }}
{{- $repository := ($values.image).repository | default (printf "daprdynamo-%s" .component) }}
{{- with .root.Values.image.registry }}{{ trimSuffix "/" . }}/{{ end }}{{ $repository }}:{{ .root.Values.image.tag | default .root.Chart.AppVersion }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "daprdynamo.serviceAccountName" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $account.name | default (empty $account.create | ternary "" (include "daprdynamo.fullname" .)) }}
{{- end }}

{{- define "daprdynamo.podAccount" -}}
automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
{{- with include "daprdynamo.serviceAccountName" . }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- end }}

{{/* Where a node gets its zone: "value", "label" (Kubernetes copies it to the pod), "lookup", or empty for nowhere. */}}
{{- define "daprdynamo.zoneSource" -}}
{{- if .Values.nodes.zone }}value
{{- else if semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version }}label
{{- else if (.Values.nodes.zoneLookup).enabled }}lookup
{{- end }}
{{- end }}

{{- define "daprdynamo.tokens" -}}
{{ .Values.tokens.existingSecret | default (printf "%s-tokens" (include "daprdynamo.fullname" .)) }}
{{- end }}

{{/* The chart's and the user's settings as environment variables. The user may not override addresses, identity or tokens. */}}
{{- define "daprdynamo.settings" -}}
{{- $section := .section }}
{{- range $name, $_ := .users }}
{{- if regexMatch "(?i)^(NodeId|AdvertisedAddress|PeerPort|Transport|Zone|DataDirectory|ClusterToken|ApiToken|MetricsToken|Token|(Seeds|Nodes):.*)$" $name }}
{{- fail (printf "%s cannot be set in settings, because the chart sets %s:%s itself." $name $section $name) }}
{{- end }}
{{- end }}
{{- range $name, $_ := .users }}
{{- if regexMatch "(?i)^(Accepted[a-z]*Tokens:.*|Clients:.*:Tokens:.*|Oidc:ClientSecret)$" $name }}
{{- fail (printf "%s is a secret, so it cannot be set in settings. Add it to the tokens' secret, and set tokens.reload=true." $name) }}
{{- end }}
{{- end }}
{{- range $name, $value := merge (dict) .users .charts }}
{{- /* Helm parses numbers as floats, and would render large ones in scientific notation. */}}
{{- if and (kindIs "float64" $value) (eq (floor $value) $value) }}
{{- $value = int64 $value }}
{{- end }}
- name: {{ $section }}__{{ $name | replace ":" "__" }}
  value: {{ $value | toString | quote }}
{{- end }}
{{- end }}

{{- define "daprdynamo.token" -}}
- name: {{ .variable }}
  valueFrom:
    secretKeyRef: {name: {{ include "daprdynamo.tokens" .root }}, key: {{ .key }}}
{{- end }}

{{/* The settings that a component takes from the tokens' secret, by key. A pod starts without the optional ones. */}}
{{- define "daprdynamo.secretKeys" -}}
{{- $tokens := .root.Values.tokens }}
{{- $isNode := eq .component "node" }}
{{- $section := ternary "Dynamo" "Portal" $isNode }}
required:
  cluster-token: {{ $section }}__ClusterToken
  {{- if not $tokens.anonymousClients }}
  api-token: {{ $section }}__ApiToken
  {{- end }}
  {{- if $tokens.metrics }}
  metrics-token: {{ $section }}__MetricsToken
  {{- end }}
  {{- if not $isNode }}
  portal-token: Portal__Token
  {{- end }}
optional:
  accepted-metrics-token: {{ $section }}__AcceptedMetricsTokens__0
  {{- if $isNode }}
  accepted-cluster-token: Dynamo__AcceptedClusterTokens__0
  accepted-api-token: Dynamo__AcceptedApiTokens__0
  Dynamo__Clients.json: Dynamo__Clients.json
  clients.json: clients.json
  {{- else }}
  accepted-portal-token: Portal__AcceptedTokens__0
  oidc-client-secret: Portal__Oidc__ClientSecret
  {{- end }}
{{- end }}

{{- define "daprdynamo.tokenVariables" -}}
{{- if .root.Values.tokens.reload }}
- {name: {{ ternary "Dynamo" "Portal" (eq .component "node") }}__SecretsPath, value: /run/daprdynamo}
{{- else }}
{{- range $key, $variable := (include "daprdynamo.secretKeys" . | fromYaml).required }}
{{ include "daprdynamo.token" (dict "root" $.root "variable" $variable "key" $key) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "daprdynamo.tokenVolume" -}}
- name: daprdynamo-tokens
  projected:
    sources:
      {{- range $kind, $keys := include "daprdynamo.secretKeys" . | fromYaml }}
      - secret:
          name: {{ include "daprdynamo.tokens" $.root }}
          optional: {{ eq $kind "optional" }}
          items:
            {{- range $key, $path := $keys }}
            - {key: {{ $key }}, path: {{ $path }}}
            {{- end }}
      {{- end }}
{{- end }}

{{- define "daprdynamo.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "daprdynamo.metrics" -}}
{{- if .root.Values.metrics.annotations -}}
prometheus.io/scrape: "true"
prometheus.io/port: {{ .port | quote }}
prometheus.io/path: /metrics
{{- end }}
{{- end }}

{{/* The sidecar runs until its application stops. It checks only liveness, because a node needs its peers to become ready. */}}
{{- define "daprdynamo.sidecarDefaults" -}}
dapr.io/enabled: "true"
dapr.io/app-id: {{ .appId | quote }}
dapr.io/app-port: {{ .port | quote }}
dapr.io/app-protocol: {{ .protocol }}
dapr.io/enable-app-health-check: "true"
dapr.io/app-health-check-path: /healthz/live
dapr.io/max-body-size: 64Mi
dapr.io/read-buffer-size: 64Ki
dapr.io/block-shutdown-duration: {{ .stopSeconds }}s
{{- if not (.root.Values.serviceAccount).automountToken }}
{{- /* Otherwise daprd fails at start: its built-in secret store needs the service account's token. */}}
dapr.io/disable-builtin-k8s-secret-store: "true"
{{- end }}
{{- with .root.Values.dapr.config }}
dapr.io/config: {{ . | quote }}
{{- end }}
{{- end }}

{{/* A pod's annotations. Merged, because a user's annotation that repeats one of the chart's would be a duplicate YAML key. */}}
{{- define "daprdynamo.podAnnotations" -}}
{{- $annotations := dict "kubectl.kubernetes.io/default-container" .component }}
{{- $_ := include "daprdynamo.metrics" . | fromYaml | mergeOverwrite $annotations }}
{{- with .sidecar }}
{{- $defaults := include "daprdynamo.sidecarDefaults" . | fromYaml }}
{{- $_ := mergeOverwrite $annotations $defaults (.root.Values.dapr.annotations | default dict) }}
{{- end }}
{{- mergeOverwrite $annotations (.users | default dict) | toYaml }}
{{- end }}
