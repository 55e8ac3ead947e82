using System.ComponentModel.DataAnnotations;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Quorum;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Configuration;

/// <summary>The settings of a storage node: the section <c>Dynamo</c> of its configuration.</summary>
public sealed record NodeOptions : IValidatableObject
{
    /// <summary>The name of the configuration section.</summary>
    public const string Section = "Dynamo";

    private static readonly StorageNodeOptions EngineDefaults = new();

    /// <summary>
    /// Unique ID of this node in its cluster: 1 to 63 lower-case letters, digits and hyphens, with no hyphen at either end. With Dapr, the
    /// node ID must equal the app ID, and defaults to it.
    /// </summary>
    public string NodeId { get; init; } = "node-1";

    /// <summary>
    /// Name of the cluster: 1 to 64 characters, the same on every node. Nodes with a different cluster name are rejected. Cannot be
    /// changed after the cluster is created.
    /// </summary>
    [StringLength(64, MinimumLength = 1)]
    public string ClusterName { get; init; } = NodeDefaults.ClusterName;

    /// <summary>
    /// Failure domain of this node, such as a rack or an availability zone. The replicas of a key are spread across zones. In a cluster
    /// without zones, or after a change, the setting takes effect with the next <c>daprdynamo rebalance</c>.
    /// </summary>
    [StringLength(64, MinimumLength = 1)]
    public string Zone { get; init; } = NodeDefaults.Zone;

    /// <summary>How nodes communicate with each other. Must be the same on every node.</summary>
    public TransportKind Transport { get; init; } = TransportKind.Direct;

    /// <summary>How a new node finds its cluster.</summary>
    public DiscoveryKind Discovery { get; init; } = DiscoveryKind.Seeds;

    /// <summary>
    /// Members that a new node contacts to find the cluster: <c>http://host:port</c>, <c>id=http://host:port</c>, or an app ID with Dapr.
    /// All nodes can use the same list, including their own address. A seed without <c>id=</c> can be a host name that resolves to several
    /// nodes, such as a Kubernetes headless service. A new cluster is created only after all of those nodes have responded. Keep the seeds
    /// after the first start: the node needs them if it loses its data or if other members change their addresses. A new cluster is
    /// created by a node that is the first entry in its own list, or else by the one with the lowest ID.
    /// </summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>When a node with an empty data directory may create a cluster.</summary>
    public CreationKind CreateCluster { get; init; } = CreationKind.WithSeedMajority;

    /// <summary>
    /// Address of the Consul agent, as <c>http://host:port</c>. If empty, the node uses <c>CONSUL_HTTP_ADDR</c>, or else the agent on this
    /// machine.
    /// </summary>
    public string ConsulAddress { get; init; } = "";

    /// <summary>Access token for Consul. If empty, the node uses <c>CONSUL_HTTP_TOKEN_FILE</c>, or else <c>CONSUL_HTTP_TOKEN</c>.</summary>
    public string ConsulToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>
    /// Whether Consul's health checks skip verification of this node's certificate. Enable this setting if the node serves HTTPS with a
    /// certificate that the Consul agent does not trust; otherwise the checks never pass.
    /// </summary>
    public bool ConsulSkipTlsVerify { get; init; }

    /// <summary>
    /// Internal gRPC port of the node's Dapr sidecar. With Consul discovery, it lets the node register a sidecar that Consul has never
    /// listed. If it is not set, the node uses the port of the sidecar's last registration.
    /// </summary>
    [Range(1, 65_535)]
    public int? SidecarInternalPort { get; init; }

    /// <summary>
    /// Address at which other nodes reach this node, as <c>http://host:port</c>. If empty, it is the first address that the node listens
    /// on. If that is a wildcard address such as <c>0.0.0.0</c>, the node uses the local IP address from which it reaches the seeds. You
    /// must set this address if the node listens on a wildcard address and uses Consul discovery with the direct transport.
    /// </summary>
    public string AdvertisedAddress { get; init; } = "";

    /// <summary>
    /// Port for connections from other nodes; with Dapr, the port that the sidecar calls. 0 selects any free port. The default is the
    /// node's first HTTP port plus 1000, or <c>APP_PORT</c> with Dapr.
    /// </summary>
    [Range(0, 65_535)]
    public int? PeerPort { get; init; }

    /// <summary>
    /// PEM file with the certificate authorities that sign the nodes' certificates. If empty, the machine's trust store is used.
    /// Connections between nodes use TLS when <c>Kestrel:Endpoints:Peer:Certificate:Path</c> and <c>KeyPath</c> are set. The certificate
    /// must be valid for the advertised host, and for both server and client authentication. For mutual TLS, set
    /// <c>Kestrel:Endpoints:Peer:ClientCertificateMode=RequireCertificate</c>.
    /// </summary>
    public string PeerAuthority { get; init; } = "";

    /// <summary>
    /// Whether the node requires TLS when it connects to other nodes. By default, it does if its own peer port has a certificate. Set
    /// this to false only while a running cluster gets its certificates.
    /// </summary>
    public bool? PeerTlsOnly { get; init; }

    /// <summary>
    /// ID of a dead member that this new node replaces. The new node takes over that member's positions on the ring (its tokens).
    /// If that member has already been removed, the node joins as an additional one.
    /// </summary>
    public string Replaces { get; init; } = "";

    /// <summary>
    /// Whether the node transfers its data and leaves the cluster when it is stopped. Has no effect under <c>dapr run</c>, which stops the
    /// sidecars first and gives the node only five seconds to exit.
    /// </summary>
    public bool LeaveOnShutdown { get; init; }

    /// <summary>
    /// With <c>LeaveOnShutdown</c>, how long leaving the cluster may delay the shutdown, in seconds. If leaving takes longer, it resumes
    /// when the node next starts.
    /// </summary>
    [Range(1, 86_400)]
    public int LeaveTimeoutSeconds { get; init; } = 60;

    /// <summary>
    /// How long a member must be unresponsive, in seconds, before it is considered down. A join or leave does not wait for confirmation
    /// from a member that is down.
    /// </summary>
    [Range(1, 3600)]
    public int DownAfterSeconds { get; init; } = EngineDefaults.DownAfterMs / 1000;

    /// <summary>Maximum number of partitions that the node copies from other nodes concurrently.</summary>
    [Range(1, 64)]
    public int MaxTransfers { get; init; } = EngineDefaults.MaxTransfers;

    /// <summary>Q: the number of partitions, a power of two. Cannot be changed after the cluster is created.</summary>
    public int Partitions { get; init; } = NodeDefaults.Partitions;

    /// <summary>N: how many nodes store each key. Can be changed only while the cluster has one member.</summary>
    [Range(1, QuorumSettings.MaxReplicas)]
    public int Replicas { get; init; } = NodeDefaults.Replicas;

    /// <summary>R: how many replicas must respond to a read, from 1 to N.</summary>
    public int ReadQuorum { get; init; } = NodeDefaults.ReadQuorum;

    /// <summary>W: how many replicas must have a write on disk before it is acknowledged, from 1 to N.</summary>
    public int WriteQuorum { get; init; } = NodeDefaults.WriteQuorum;

    /// <summary>Where the node stores its data.</summary>
    public StorageKind Storage { get; init; } = StorageKind.Sqlite;

    /// <summary>Directory of the node's database. If empty, it is <c>data/{NodeId}</c> under the working directory.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>
    /// Whether the cluster stays able to go back to the previous release after all members are upgraded. It then uses no new messages or
    /// stored formats. The upgrade becomes final once no member has this setting.
    /// </summary>
    public bool HoldUpgrade { get; init; }

    /// <summary>Timeout for a client request, in milliseconds.</summary>
    [Range(10, 600_000)]
    public int RequestTimeoutMs { get; init; } = 5000;

    /// <summary>
    /// Maximum number of concurrent small client requests. Further requests get 503 with <c>Retry-After</c>, unless their client holds less
    /// than its share. Under load, the node lowers this limit to keep the average latency at about 5% of <c>RequestTimeoutMs</c>. The
    /// limits for bulk requests and for waiting requests are proportional to it.
    /// </summary>
    [Range(1, 1_000_000)]
    public int MaxConcurrentRequests { get; init; } = 2048;

    /// <summary>
    /// Minimum time to wait for a slow replica, in milliseconds, before also sending the request to another node (hedging).
    /// </summary>
    [Range(1, 60_000)]
    public int MinHedgeDelayMs { get; init; } = EngineDefaults.MinHedgeDelayMs;

    /// <summary>
    /// Maximum time to wait for a slow replica, in milliseconds, before also sending the request to another node (hedging).
    /// </summary>
    [Range(1, 60_000)]
    public int MaxHedgeDelayMs { get; init; } = EngineDefaults.MaxHedgeDelayMs;

    /// <summary>
    /// Whether other members can take the place of unreachable replicas in a quorum. If false, only a key's replicas count towards a
    /// quorum, and requests fail when too few of them respond.
    /// </summary>
    public bool SloppyQuorum { get; init; } = EngineDefaults.SloppyQuorum;

    /// <summary>Interval between heartbeats to each member, in milliseconds.</summary>
    [Range(10, 60_000)]
    public int HeartbeatIntervalMs { get; init; } = EngineDefaults.HeartbeatIntervalMs;

    /// <summary>
    /// Timeout for a heartbeat, in milliseconds. After two consecutive timeouts, the member is marked as suspect (possibly down). A disk is
    /// considered stalled if it completes no operation for four times this timeout (at least four seconds).
    /// </summary>
    [Range(10, 60_000)]
    public int HeartbeatTimeoutMs { get; init; } = EngineDefaults.HeartbeatTimeoutMs;

    /// <summary>Maximum number of hints (records held for unreachable members) that the node stores. Further hints are rejected.</summary>
    [Range(0, 1_000_000_000)]
    public long MaxHints { get; init; } = EngineDefaults.MaxHints;

    /// <summary>
    /// Maximum age of a hint, in seconds. A hint is a write that is held for an unreachable member. If the member is still unreachable
    /// after this time, the hint is delivered to another replica of the key. When the member returns, it gets the write from the other
    /// replicas (anti-entropy).
    /// </summary>
    [Range(1, 31_536_000)]
    public int MaxHintAgeSeconds { get; init; } = (int)(EngineDefaults.MaxHintAgeMs / 1000);

    /// <summary>Maximum number of hints that are sent to one member concurrently.</summary>
    [Range(1, 1024)]
    public int MaxHandoffInFlight { get; init; } = EngineDefaults.MaxHandoffInFlight;

    /// <summary>Interval between comparisons with the other replicas (anti-entropy), in milliseconds.</summary>
    [Range(100, 86_400_000)]
    public int ExchangeIntervalMs { get; init; } = EngineDefaults.ExchangeIntervalMs;

    /// <summary>
    /// Duration of one background scan for corrupt records, in hours. The node paces the scan so that it reads all its data once in this
    /// time. Corrupt records are restored from the other replicas.
    /// </summary>
    [Range(1, 87_600)]
    public int ScrubIntervalHours { get; init; } = (int)(EngineDefaults.ScrubIntervalMs / 3_600_000);

    /// <summary>
    /// Age of the last complete backup, in hours, above which the portal and <c>daprdynamo status</c> report a problem; 0 for no limit.
    /// Nothing is reported before the first backup.
    /// </summary>
    [Range(0, 87_600)]
    public int MaxBackupAgeHours { get; init; } = 26;

    /// <summary>
    /// Minimum time that a tombstone (the marker of a deleted key) or an expired value is retained, in seconds. Keep it well above the
    /// request timeout if you extend TTLs: otherwise, an extension that is made just before the expiry can be lost. The default is an hour,
    /// but about 40 seconds for deleted keys while a member's disk is 80 % full.
    /// </summary>
    [Range(0, 31_536_000)]
    public int? TombstoneGraceSeconds { get; init; }

    internal long TombstoneGraceMs => TombstoneGraceSeconds * 1000L ?? EngineDefaults.TombstoneGraceMs;

    internal bool ReapsEarlyForSpace => TombstoneGraceSeconds is null;

    /// <summary>
    /// Minimum time, in seconds, for which the node remembers the outcome of a write that has an idempotency key. A retry within this time
    /// returns that outcome. Set the same value on all nodes.
    /// </summary>
    [Range(60, 604_800)]
    public int IdempotencyWindowSeconds { get; init; } = (int)(EngineDefaults.Paxos.ReceiptRetentionMs / 1000);

    /// <summary>
    /// Name of a Dapr secret store from which the node reads its tokens at startup. Name each secret after its setting, such as
    /// <c>Dynamo:ApiToken</c>. Secrets override values that are set elsewhere. If empty, no secret store is used.
    /// </summary>
    public string SecretStore { get; init; } = "";

    /// <summary>
    /// A JSON file with settings, or a folder in which each file is a <c>.json</c> file or one setting, such as <c>Dynamo__ApiToken</c>.
    /// They override the environment and the command line. Changed tokens and clients take effect within seconds, and other settings at
    /// the next start.
    /// </summary>
    public string SecretsPath { get; init; } = "";

    /// <summary>
    /// Secret that nodes use to authenticate each other and to sign vector clocks. It also protects <c>/admin</c>, <c>/telemetry</c> and
    /// <c>/metrics</c>. If empty, no authentication is required.
    /// </summary>
    public string ClusterToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>ClusterToken</c>, also as the signature of a vector clock.</summary>
    public IReadOnlyList<string> AcceptedClusterTokens { get; init; } = [];

    /// <summary>
    /// Secret that grants all keys. Applications send it as <c>Authorization: Bearer</c>. If it is empty and there are no <c>Clients</c>,
    /// no authentication is required.
    /// </summary>
    public string ApiToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>ApiToken</c>.</summary>
    public IReadOnlyList<string> AcceptedApiTokens { get; init; } = [];

    /// <summary>The applications that have their own tokens and rights, by name.</summary>
    public IReadOnlyDictionary<string, ClientOptions> Clients { get; init; } = new Dictionary<string, ClientOptions>();

    /// <summary>Secret that grants access to <c>/metrics</c> and nothing else. It requires <c>ClusterToken</c>.</summary>
    public string MetricsToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Further values that are accepted in place of <c>MetricsToken</c>.</summary>
    public IReadOnlyList<string> AcceptedMetricsTokens { get; init; } = [];

    /// <summary>
    /// Whether the node may run with only one of <c>ClusterToken</c> and <c>ApiToken</c>, or on a non-loopback address without them. The
    /// routes that a missing token would protect are then open to anyone, even while the secrets have a fault.
    /// </summary>
    public bool AllowAnonymous { get; init; }

    internal TokenSetting ClusterTokenSetting =>
        new(nameof(ClusterToken), ClusterToken, nameof(AcceptedClusterTokens), AcceptedClusterTokens);

    internal TokenSetting ApiTokenSetting => new(nameof(ApiToken), ApiToken, nameof(AcceptedApiTokens), AcceptedApiTokens);

    internal TokenSetting MetricsTokenSetting =>
        new(nameof(MetricsToken), MetricsToken, nameof(AcceptedMetricsTokens), AcceptedMetricsTokens);

    /// <summary>The configured data directory, or its default.</summary>
    internal string EffectiveDataDirectory => DataDirectory.Length > 0 ? DataDirectory : Path.Combine("data", NodeId);

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) => NodeOptionsRules.Validate(this);
}
