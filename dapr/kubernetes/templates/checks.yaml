{{- /* Renders no resource: stops an installation or upgrade that would not do what the user intends. */}}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
{{- fail (printf "enabled=false only works in a parent chart whose dependency has \"condition: %s.enabled\"." .Chart.Name) }}
{{- end }}

{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations requires serviceAccount.create=true." }}
{{- end }}

{{- /*
With Parallel, a rollout goes from the highest ordinal down and waits only for pods that it has already replaced (kubernetes#96218).
It would stop a ready pod while a lower one is not ready, and keys on both would lose their majority. Unready pods above all ready ones
are safe, because they are replaced first; that is what a failed rollout leaves behind.
*/}}
{{- $isSkipped := eq (int .Values.nodes.skipUpgradeCheckForRevision) (int .Release.Revision) }}
{{- if and .Release.IsUpgrade (eq .Values.nodes.transport "Direct") (not $isSkipped) }}
{{- $unready := list }}
{{- range $index := until (int .Values.nodes.count) }}
{{- $name := printf "%s-%d" (include "daprdynamo.fullname" $) $index }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
{{- $isReady := false }}
{{- range ($pod.status).conditions }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
{{- $isReady = true }}
{{- end }}
{{- end }}
{{- if not $isReady }}
{{- $unready = append $unready $name }}
{{- else if $unready }}
{{- $risk := printf "Not ready: %s. A rollout would also stop %s, and keys could lose their majority." (join ", " $unready) $name }}
{{- fail (printf "%s Wait until all pods are ready, or add --set nodes.skipUpgradeCheckForRevision=%d." $risk $.Release.Revision) }}
{{- end }}
{{- end }}
{{- end }}
