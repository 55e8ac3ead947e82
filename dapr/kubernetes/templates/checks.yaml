{{- /* Renders no resource: stops an installation or upgrade that would not do what the user intends. */}}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
{{- fail (printf "enabled=false only works in a parent chart whose dependency has \"condition: %s.enabled\"." .Chart.Name) }}
{{- end }}

{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations requires serviceAccount.create=true." }}
{{- end }}

{{- if (.Values.nodes.zoneLookup).enabled }}
{{- if .Values.nodes.zone }}
{{- fail "nodes.zoneLookup.enabled has no effect with nodes.zone. Set only one of them." }}
{{- else if not .Values.nodes.zoneLookup.image }}
{{- fail "nodes.zoneLookup.enabled requires nodes.zoneLookup.image: an image with sh, sed and curl." }}
{{- else if not (include "daprdynamo.serviceAccountName" .) }}
{{- fail "nodes.zoneLookup.enabled requires serviceAccount.create=true or serviceAccount.name, so that no other pod gets its role." }}
{{- end }}
{{- end }}

{{- /*
With podManagementPolicy Parallel, a rollout goes from the highest ordinal down and waits only for pods that it has already replaced
(kubernetes#96218). It would therefore stop a ready pod while a lower-numbered pod is unready, and keys replicated on both pods would lose
their majority. The check allows unready pods that are numbered above all ready pods, because the rollout replaces those first. A failed
rollout leaves the pods in that state.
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
