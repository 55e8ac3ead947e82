# Lets a parent chart turn this chart off. The parent's dependency must have "condition: daprdynamo.enabled".
enabled: true

# Prefix of all resource names. If empty, it is RELEASE-daprdynamo, or just RELEASE if the release name contains "daprdynamo".
fullnameOverride: ""

image:
  # Optional prefix of nodes.image.repository and portal.image.repository, such as registry.example/team.
  registry: ""
  # If empty, the chart's appVersion is used.
  tag: ""
  pullPolicy: IfNotPresent
  # Existing image pull secrets, such as [{name: my-registry}].
  pullSecrets: []

# The service account of all pods. The nodes and the portal do not call the Kubernetes API, so it needs no roles.
serviceAccount:
  create: false
  # If empty and create is true, the account is named like the other resources. If empty and create is false, pods use the namespace's
  # default account.
  name: ""
  # Annotations of the created account, such as a cloud workload identity for a Dapr secret store.
  annotations: {}
  # Whether pods get the account's API token. Without it, the sidecars' built-in Kubernetes secret store is disabled.
  automountToken: false

nodes:
  count: 3
  image:
    repository: daprdynamo-node
  # An upgrade fails if it would stop a ready node while another node is not ready. To skip this check once, set this to the Helm revision
  # number that the upgrade will create; 0 never skips the check. A boolean would be unsafe, because Helm can carry values over to later
  # upgrades.
  skipUpgradeCheckForRevision: 0
  # How nodes communicate: Direct, or Dapr (only through their sidecars). Cannot be changed after installation.
  transport: Direct
  # Settings for all nodes, without the "Dynamo:" prefix, such as {SloppyQuorum: false}. See src/docs/node-settings.md.
  settings: {}
  # Additional environment variables, such as those for Serilog, OpenTelemetry or Kestrel.
  env: []
  # The failure domain of all nodes. If empty, each node uses its machine's zone (requires Kubernetes 1.35 or later).
  zone: ""
  storage:
    size: 8Gi
    # If empty, the cluster's default storage class is used.
    className: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    # The managed heap can use half of the memory limit. There is no CPU limit, so a node can use idle CPU.
    limits: {memory: 1Gi}
  # Meets the restricted Pod Security Standard. On OpenShift, which assigns user and group ids itself, set fsGroup to null.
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
  # Additional volumes and their mounts, such as for certificates.
  volumes: []
  volumeMounts: []

# The service that balances client requests across all nodes.
service:
  type: ClusterIP
  annotations: {}

tokens:
  # An existing secret with the keys cluster-token, api-token and portal-token. If empty, a secret is generated and kept across upgrades.
  existingSecret: ""
  # Whether clients may read and write keys without sending the API token.
  anonymousClients: false

portal:
  enabled: true
  image:
    repository: daprdynamo-portal
  # Settings for the portal, without the "Portal:" prefix, such as {ReadOnly: true}. See src/docs/portal-settings.md.
  settings: {}
  env: []
  # An existing persistent volume claim for the audit log and sign-in sessions. If empty, both are lost when the portal restarts.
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
  # Whether applications can also call the nodes through Dapr. Always enabled when nodes.transport is Dapr.
  enabled: false
  # Name of a Dapr Configuration for the sidecars. If empty, Dapr's default is used.
  config: ""
  # Additional annotations for the sidecars, such as {dapr.io/log-level: warn}.
  annotations: {}

metrics:
  # Whether to add Prometheus scrape annotations to the pods.
  annotations: true

networkPolicy:
  # Whether to create a NetworkPolicy that allows only the nodes and the portal to connect to the peer port.
  enabled: false
  # Which clients may read and write keys, in the format of a NetworkPolicy's "from". If empty, all clients may.
  clients: []
