# Lets a parent chart turn this chart off. Add "condition: daprdynamo.enabled" to the dependency in the parent's Chart.yaml.
enabled: true

# Prefix of all resource names. If empty, the prefix is the Helm release name followed by "-daprdynamo". That suffix is omitted if the
# release name already contains "daprdynamo".
fullnameOverride: ""

image:
  # Optional prefix of the image.repository of nodes, portal and backup, such as registry.example/team.
  registry: ""
  # If empty, the chart's appVersion is used.
  tag: ""
  pullPolicy: IfNotPresent
  # Existing image pull secrets, such as [{name: my-registry}].
  pullSecrets: []

# The service account of all pods. The nodes and the portal do not call the Kubernetes API, so the account needs no roles,
# except for the one that nodes.zoneLookup creates.
serviceAccount:
  create: false
  # The account's name. If you leave it empty and "create" is true, the account gets the same name as the other resources. If you leave it
  # empty and "create" is false, the pods use the namespace's default account.
  name: ""
  # Annotations for the account that the chart creates. For example, set a cloud workload identity so that Dapr can access a secret store.
  annotations: {}
  # Whether to mount the account's Kubernetes API token in the pods. If false, Dapr's built-in Kubernetes secret store is disabled.
  automountToken: false

nodes:
  count: 3
  # To lower the count, make the surplus nodes leave, and confirm that by setting this to the new count. Reset it to 0 to add nodes.
  confirmScaleDownTo: 0
  image:
    # In production, use daprdynamo-node-native, which runs at full speed as soon as it starts and needs less memory.
    repository: daprdynamo-node
  # "helm upgrade" refuses to stop a ready node while another node is not ready. To skip this check for the next upgrade only, set this
  # value to the current revision plus 1. "helm list" shows the current revision. With 0, the check always runs. This is a revision number
  # instead of true or false, so that a value that Helm carries over cannot turn off the check for later upgrades.
  skipUpgradeCheckForRevision: 0
  # How nodes communicate with each other: Direct, or Dapr (all traffic goes through their sidecars). You cannot change this after
  # installation.
  transport: Direct
  # Settings for all nodes, without the "Dynamo:" prefix, such as {SloppyQuorum: false}. See src/docs/node-settings.md.
  settings: {}
  # Additional environment variables, such as those for Serilog, OpenTelemetry or Kestrel.
  env: []
  # The availability zone to assign to every node. If empty, each node uses the zone of the machine it runs on, which requires Kubernetes
  # 1.35 or zoneLookup. See the chart's README.
  zone: ""
  zoneLookup:
    # Before Kubernetes 1.35: whether an init container reads the machine's zone from the Kubernetes API. The chart then allows the service
    # account to get Node objects, so the pods need an account of their own.
    enabled: false
    # An image with sh, sed and curl that runs as a non-root user with a numeric ID.
    image: ""
  # Whether a pod waits instead of starting in a zone that has too many, or while fewer than three zones have machines. A volume keeps its
  # pod in its first zone permanently, so an uneven start cannot be corrected later.
  strictZoneSpread: false
  storage:
    size: 8Gi
    # If empty, the cluster's default storage class is used.
    className: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    # The .NET heap can grow to 60% of this memory limit. There is no CPU limit, so a node can use idle CPU.
    limits: {memory: 1Gi}
  # These defaults meet the "restricted" Pod Security Standard. On OpenShift, set fsGroup to null, because OpenShift assigns user and group
  # IDs itself.
  podSecurityContext:
    runAsNonRoot: true
    # The group ID of the user that the image runs as.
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
  # The name of an existing secret with the keys cluster-token, api-token and portal-token. If empty, the chart generates one in a hook.
  # Upgrades, rollbacks and "helm uninstall" keep it.
  existingSecret: ""
  # Whether clients may read and write keys without sending the API token.
  anonymousClients: false
  # Whether the nodes and the portal also accept a token that grants only /metrics. It is the secret's key metrics-token, which an existing
  # secret must then have.
  metrics: false
  # Whether to mount the secret as files instead of passing it as environment variables. Pods then pick up changes without a restart, and
  # read these optional keys: Dynamo__Clients.json, clients.json, oidc-client-secret, and accepted-NAME for each token.
  reload: false

portal:
  enabled: true
  image:
    repository: daprdynamo-portal
  # Settings for the portal, without the "Portal:" prefix, such as {ReadOnly: true}. See src/docs/portal-settings.md.
  settings: {}
  env: []
  # An existing persistent volume claim (256 MiB or more) for the history, the audit log and sign-in sessions. If empty, they are lost
  # when the portal's pod is replaced.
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
  # Additional volumes and their mounts, such as for the private CA of a single sign-on provider. See the chart's README.
  volumes: []
  volumeMounts: []

backup:
  # Whether to create a CronJob that runs "daprdynamo backup". See src/docs/backup.md.
  enabled: false
  # Whether a Deployment runs "daprdynamo backup --follow" instead, which saves the changes every minute. It implies "enabled".
  follow: false
  # An existing persistent volume claim for the backup files. Either this or s3.url is required.
  existingClaim: ""
  s3:
    # The destination, such as s3://backups/shop.
    url: ""
    # The URL of an S3-compatible server. If empty, AWS is used.
    endpoint: ""
    # Where the bucket's name goes: path, or virtual for the host name. If empty, it is path with an endpoint, and virtual for AWS.
    addressing: ""
    region: ""
    # A secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If empty, the pod needs a role: see serviceAccount.
    existingSecret: ""
    # Server-side encryption: AES256, or aws:kms with an optional key. If empty, the bucket's setting applies.
    encryption: ""
    kmsKey: ""
  # If false, a job that cannot get the state of one moment saves a backup that may hold part of a transaction, instead of failing.
  consistent: true
  # The number of backups to keep. The newest complete one always stays. If 0, the job never deletes a backup.
  keep: 0
  schedule: "0 3 * * *"
  # The time zone of the schedule, such as Europe/Berlin. If empty, the time zone of the Kubernetes control plane is used.
  timeZone: ""
  # Additional arguments of the job, or of the follower if there is one, such as ["--rate=2000"]. With "--allow-degraded", a backup also
  # succeeds while a node is down.
  arguments: []
  image:
    repository: daprdynamo-tool
  # With S3, a backup or a restore needs ephemeral storage of up to twice the backup's size.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}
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
  # The clients that may read and write keys, written like the "from" list of a NetworkPolicy. If empty, all clients are allowed.
  clients: []
