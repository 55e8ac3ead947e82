# For a parent chart that lists this one as a dependency with "condition: daprdynamo.enabled".
enabled: true

# What the names of all resources begin with. Empty: the release's name, followed by "daprdynamo" if that is not in it.
fullnameOverride: ""

image:
  # The prefix of nodes.image.repository and portal.image.repository, such as registry.example/team. Empty: no prefix.
  registry: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of existing secrets: [{name: my-registry}]
  pullSecrets: []

# The service account of all pods. Nodes and portal do not call the Kubernetes API, so it needs no roles.
serviceAccount:
  create: false
  # Empty: the installation's name if it is created, otherwise the namespace's default account.
  name: ""
  # Annotations of the created account, such as a cloud workload identity for a Dapr secret store.
  annotations: {}
  # Whether pods get the account's API token. Without it, the sidecars' built-in Kubernetes secret store is disabled.
  automountToken: false

nodes:
  count: 3
  image:
    repository: daprdynamo-node
  # The one revision of the release that may start a rollout although it would stop a ready node while another is not ready. 0: none.
  # Not a switch, because Helm carries values over to later upgrades.
  skipUpgradeCheckForRevision: 0
  # How nodes reach each other: Direct, or Dapr for through their sidecars alone. Fixed when the chart is installed.
  transport: Direct
  # Settings of all nodes, as src/docs/node-settings.md lists them below "Dynamo:", such as {SloppyQuorum: false}.
  settings: {}
  # More environment variables: Serilog, OpenTelemetry, Kestrel.
  env: []
  # The failure domain of all nodes. Empty: the zone of the machine that each runs on, from Kubernetes 1.35.
  zone: ""
  storage:
    size: 8Gi
    # Empty: the cluster's default.
    className: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    # Half of it is for objects. Without a limit for the CPU a node uses what is idle.
    limits: {memory: 1Gi}
  # Restricted pods may have no more. On OpenShift, which chooses users itself, set fsGroup to null.
  podSecurityContext:
    runAsNonRoot: true
    # The image's user.
    fsGroup: 1654
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  # How long a node may take to stop, in seconds.
  terminationGracePeriodSeconds: 60
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  # More volumes, and where the node finds them, such as certificates.
  volumes: []
  volumeMounts: []

# Where clients reach any node.
service:
  type: ClusterIP
  annotations: {}

tokens:
  # An existing secret with the keys cluster-token, api-token and portal-token. Empty: one is generated, and kept over upgrades.
  existingSecret: ""
  # Whether clients read and write keys without api-token.
  anonymousClients: false

portal:
  enabled: true
  image:
    repository: daprdynamo-portal
  # Settings of the portal, as src/docs/portal-settings.md lists them below "Portal:", such as {ReadOnly: true}.
  settings: {}
  env: []
  # An existing volume claim for the audit log and for who is signed in. Empty: both are lost when the portal restarts.
  existingClaim: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}
  service:
    type: ClusterIP
    annotations: {}
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

dapr:
  # Whether applications reach the nodes through Dapr too. Always so with transport Dapr.
  enabled: false
  # Name of a Dapr Configuration for the sidecars. Empty: Dapr's default.
  config: ""
  # More annotations for the sidecars, such as {dapr.io/log-level: warn}.
  annotations: {}

metrics:
  # Whether pods have annotations that tell Prometheus where their metrics are.
  annotations: true

networkPolicy:
  # Whether only nodes reach the port for nodes.
  enabled: false
  # Who may read and write keys, as in "from" of a NetworkPolicy. Empty: everybody.
  clients: []
