{{- /* With the Dapr transport, each node needs its own app ID, and therefore its own StatefulSet. */}}
{{- $name := include "daprdynamo.fullname" . }}
{{- $throughDapr := eq .Values.nodes.transport "Dapr" }}
{{- $labels := dict "root" . "component" "node" }}
{{- $zoneSource := include "daprdynamo.zoneSource" . }}
{{- range $index := ternary (until (int .Values.nodes.count)) (list 0) $throughDapr }}
{{- $set := ternary (printf "%s-%d" $name $index) $name $throughDapr }}
{{- $selector := include "daprdynamo.selector" $labels | fromYaml }}
{{- if $throughDapr }}
{{- $_ := set $selector "node" $set }}
{{- end }}
{{- $sidecar := dict }}
{{- if or $throughDapr $.Values.dapr.enabled }}
{{- $sidecar = dict "root" $ "appId" $set "port" (ternary 6081 5081 $throughDapr) "protocol" (ternary "h2c" "http" $throughDapr) }}
{{- $_ := set $sidecar "stopSeconds" (sub $.Values.nodes.terminationGracePeriodSeconds 10) }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set }}
  labels: {{- include "daprdynamo.labels" $labels | nindent 4 }}
spec:
  replicas: {{ $throughDapr | ternary 1 $.Values.nodes.count }}
  serviceName: {{ $name }}-nodes
  # A node becomes ready only once it can reach its peers. After a restart of all nodes, OrderedReady would therefore wait forever for the
  # first pod. This field cannot be changed after installation. Many Kubernetes versions ignore minReadySeconds under the Parallel policy,
  # so the chart uses readinessProbe and preStop to add a delay between node restarts.
  podManagementPolicy: Parallel
  updateStrategy:
    {{- if $throughDapr }}
    # With Dapr transport, each node has its own StatefulSet, so RollingUpdate would restart all nodes at the same time.
    type: OnDelete
    {{- else }}
    type: RollingUpdate
    {{- end }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- include "daprdynamo.podLabels" (dict "selector" $selector "users" $.Values.nodes.podLabels) | nindent 8 }}
      annotations:
        {{- $pod := dict "root" $ "component" "node" "port" 5081 "sidecar" $sidecar "users" $.Values.nodes.podAnnotations }}
        {{- include "daprdynamo.podAnnotations" $pod | nindent 8 }}
    spec:
      {{- include "daprdynamo.podAccount" $ | nindent 6 }}
      terminationGracePeriodSeconds: {{ $.Values.nodes.terminationGracePeriodSeconds }}
      securityContext: {{- toYaml $.Values.nodes.podSecurityContext | nindent 8 }}
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- range $field := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values.nodes $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $key := list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          {{- if and $.Values.nodes.strictZoneSpread (eq $key "topology.kubernetes.io/zone") }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: 3
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector:
            matchLabels: {{- include "daprdynamo.selector" $labels | nindent 14 }}
        {{- end }}
      {{- if eq $zoneSource "lookup" }}
      initContainers:
        - name: zone
          image: {{ $.Values.nodes.zoneLookup.image | quote }}
          command:
            - sh
            - -c
            - |
              {{- $.Files.Get "files/look-up-zone.sh" | nindent 14 }}
          env:
            - name: MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: ACCOUNT, value: /run/zone-lookup}
            - {name: SETTINGS, value: /zone/appsettings.json}
          securityContext: {{- include "daprdynamo.containerSecurity" $ | nindent 12 }}
          resources: {{- toYaml $.Values.nodes.resources | nindent 12 }}
          volumeMounts:
            - {name: zone, mountPath: /zone}
            - {name: zone-lookup, mountPath: /run/zone-lookup, readOnly: true}
      {{- end }}
      containers:
        - name: node
          image: {{ include "daprdynamo.image" $labels }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          env:
            - name: Dynamo__NodeId
              {{- if $throughDapr }}
              value: {{ $set }}
              {{- else }}
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # Uses the DNS name, because a pod's IP address changes when it is recreated.
            - name: Dynamo__AdvertisedAddress
              value: http://$(Dynamo__NodeId).{{ $name }}-nodes.{{ $.Release.Namespace }}.svc:5081
              {{- end }}
            {{- if eq $zoneSource "value" }}
            - name: Dynamo__Zone
              value: {{ $.Values.nodes.zone | quote }}
            {{- else if eq $zoneSource "label" }}
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            # ZONE is empty on a machine without a zone label. Dynamo__Zone must not be empty, so the value starts with "zone-".
            - name: Dynamo__Zone
              value: zone-$(ZONE)
            {{- end }}
            {{- include "daprdynamo.tokenVariables" $labels | trim | nindent 12 }}
            {{- $settings := dict "ClusterName" $name "Transport" $.Values.nodes.transport "PeerPort" 6081 }}
            {{- if $.Values.tokens.anonymousClients }}
            {{- $_ := set $settings "AllowAnonymous" true }}
            {{- end }}
            {{- if eq (int $.Values.nodes.count) 1 }}
            {{- /* The headless service is a seed too, and no second node will appear behind it. */}}
            {{- $_ := set $settings "CreateCluster" "IfNoneFound" }}
            {{- end }}
            {{- if $throughDapr }}
            {{- range $seed := until (min 3 $.Values.nodes.count | int) }}
            {{- $_ := set $settings (printf "Seeds:%d" $seed) (printf "%s-%d" $name $seed) }}
            {{- end }}
            {{- else }}
            {{- /* Name the first pods, because the service lists only those that exist, which may all have empty volumes. */}}
            {{- $named := min 3 $.Values.nodes.count | int }}
            {{- range $seed := until $named }}
            {{- $pod := printf "%s-%d" $name $seed }}
            {{- $_ := set $settings (printf "Seeds:%d" $seed) (printf "%s=http://%s.%s-nodes.%s.svc:5081" $pod $pod $name $.Release.Namespace) }}
            {{- end }}
            {{- $_ := set $settings (printf "Seeds:%d" $named) (printf "http://%s-nodes.%s.svc:5081" $name $.Release.Namespace) }}
            {{- end }}
            {{- include "daprdynamo.settings" (dict "section" "Dynamo" "users" $.Values.nodes.settings "charts" $settings) | trim | nindent 12 }}
            {{- with $.Values.nodes.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 5081}
            {{- if not $throughDapr }}
            - {name: peer, containerPort: 6081}
            {{- end }}
          # The startup probe allows ten minutes, because opening a large store after a crash is slow. The startup and liveness probes do
          # not check readiness, because a node can stay unready for hours while it copies data.
          startupProbe:
            httpGet: {path: /healthz/live, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- if $throughDapr }}
            # Uses the liveness endpoint to avoid a deadlock: Dapr routes calls only to ready pods, and /healthz/ready succeeds only after
            # other nodes can call this node.
            httpGet: {path: /healthz/live, port: http}
            {{- else }}
            httpGet: {path: /healthz/ready, port: http}
            # A rollout stops the next node as soon as this pod is ready. Requiring three successful probes delays that by ten seconds.
            successThreshold: 3
            {{- end }}
            periodSeconds: 5
            timeoutSeconds: 3
          lifecycle:
            # Delays the shutdown, so that the node keeps serving until Kubernetes has removed it from the service. During a rollout, the
            # delay also gives the other nodes time to reconnect to the previously restarted node, whose old address can stay in DNS for 30
            # seconds. The sleep leaves at least 25 seconds of the grace period for the node to stop.
            preStop:
              sleep: {seconds: {{ min 20 (sub $.Values.nodes.terminationGracePeriodSeconds 25) }}}
          securityContext: {{- include "daprdynamo.containerSecurity" $ | nindent 12 }}
          resources: {{- toYaml $.Values.nodes.resources | nindent 12 }}
          volumeMounts:
            - {name: home, mountPath: /home/app}
            - {name: tmp, mountPath: /tmp}
            {{- if eq $zoneSource "lookup" }}
            # The node's image has no shell that could set a variable, so the zone arrives as the settings file in the program's folder.
            - {name: zone, mountPath: /app/appsettings.json, subPath: appsettings.json, readOnly: true}
            {{- end }}
            {{- if $.Values.tokens.reload }}
            - {name: daprdynamo-tokens, mountPath: /run/daprdynamo, readOnly: true}
            {{- end }}
            {{- with $.Values.nodes.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if eq $zoneSource "lookup" }}
        - name: zone
          emptyDir: {}
        # Only the init container mounts this token.
        - name: zone-lookup
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- if $.Values.tokens.reload }}
        {{- include "daprdynamo.tokenVolume" $labels | nindent 8 }}
        {{- end }}
        {{- with $.Values.nodes.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: home
        labels: {{- include "daprdynamo.selector" $labels | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.nodes.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ $.Values.nodes.storage.size }}}
{{- end }}
