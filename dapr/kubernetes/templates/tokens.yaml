{{- /*
A rollback applies an old revision's manifest again, which would restore revoked tokens. So the secret is a hook, which a rollback does not
run, and it is rendered only if a token is missing. Helm replaces a hook's resource, so the hook repeats all that the secret already has.
*/}}
{{- if not .Values.tokens.existingSecret }}
{{- $name := include "daprdynamo.tokens" . }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* Helm deletes a secret that an old revision has in its manifest, unless the secret in the cluster has the policy "keep". */}}
{{- if and $existing (ne (get ($existing.metadata.annotations | default dict) "helm.sh/resource-policy") "keep") }}
{{- $command := printf "kubectl annotate secret %s --namespace %s helm.sh/resource-policy=keep" $name .Release.Namespace }}
{{- fail (printf "Helm could delete the tokens in the secret %s. Run '%s', and try again." $name $command) }}
{{- end }}
{{- $labels := include "daprdynamo.labels" (dict "root" . "component" "tokens") | fromYaml }}
{{- $annotations := dict "helm.sh/resource-policy" "keep" }}
{{- $data := $existing.data | default dict }}
{{- $tokens := dict }}
{{- $isComplete := true }}
{{- /* The metrics token is added whenever the secret is rendered, so that enabling it later does not replace the secret. */}}
{{- range $key := list "cluster-token" "api-token" "portal-token" "metrics-token" }}
{{- $isNeeded := or (ne $key "metrics-token") $.Values.tokens.metrics }}
{{- $isComplete = and $isComplete (not (and $isNeeded (empty (get $data $key)))) }}
{{- $_ := set $tokens $key (get $data $key | default (randAlphaNum 40 | b64enc)) }}
{{- end }}
{{- $_ := set $annotations "helm.sh/hook" "pre-install,pre-upgrade" }}
{{- $_ = set $annotations "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- /* Keeps the secret owned by this Helm release. */}}
{{- $_ = set $annotations "meta.helm.sh/release-name" .Release.Name }}
{{- $_ = set $annotations "meta.helm.sh/release-namespace" .Release.Namespace }}
{{- $annotations = merge $annotations (($existing.metadata).annotations | default dict) }}
{{- $labels = merge $labels (($existing.metadata).labels | default dict) }}
{{- $tokens = merge $tokens $data }}
{{- if not $isComplete }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations: {{- toYaml $annotations | nindent 4 }}
type: Opaque
data: {{- toYaml $tokens | nindent 2 }}
{{- end }}
{{- end }}
