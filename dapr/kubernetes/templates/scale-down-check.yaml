{{- /*
Renders no resource: refuses a lower nodes.count that could stop members of the cluster. A template cannot ask the nodes whether they have
left, so the operator confirms it.
*/}}
{{- $name := include "daprdynamo.fullname" . }}
{{- $count := int .Values.nodes.count }}
{{- $confirmed := int .Values.nodes.confirmScaleDownTo }}

{{- /* Helm carries values over, so a confirmation that outlived a scale-up would also permit the next scale-down. */}}
{{- if and $confirmed (lt $confirmed $count) }}
{{- fail "nodes.count is above the count of an earlier scale-down. Add --set nodes.confirmScaleDownTo=0." }}
{{- end }}

{{- if and .Release.IsUpgrade (ne $confirmed $count) }}
{{- $replicas := int ((lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec).replicas }}
{{- $isStopped := gt $replicas $count }}
{{- if or (eq .Values.nodes.transport "Dapr") (not $replicas) }}
{{- /* With Dapr, each node has its own StatefulSet. Enlarging the volumes deletes the StatefulSet, and keeps its pods. */}}
{{- $node := printf "%s-%d" $name $count }}
{{- $isStopped = or (lookup "apps/v1" "StatefulSet" .Release.Namespace $node) (lookup "v1" "Pod" .Release.Namespace $node) }}
{{- end }}
{{- if $isStopped }}
{{- $risk := printf "nodes.count=%d stops %s-%d and all nodes above it, which may still be members." $count $name $count }}
{{- fail (printf "%s Run 'daprdynamo leave' for each, then add --set nodes.confirmScaleDownTo=%d." $risk $count) }}
{{- end }}
{{- end }}
