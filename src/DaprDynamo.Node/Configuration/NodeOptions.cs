using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Numerics;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.Transport.Carriers;

namespace DaprDynamo.Node.Configuration;

/// <summary>Where a node keeps its records.</summary>
public enum StorageKind
{
    /// <summary>On disk, in a SQLite database.</summary>
    Sqlite,

    /// <summary>In memory; lost when the node stops.</summary>
    Memory,
}

/// <summary>How nodes reach each other.</summary>
public enum TransportKind
{
    /// <summary>Directly, at their own addresses.</summary>
    Direct,

    /// <summary>Only through their Dapr sidecars, by app id.</summary>
    Dapr,
}

/// <summary>How a node that knows no other finds its cluster.</summary>
public enum DiscoveryKind
{
    /// <summary>It asks its seeds.</summary>
    Seeds,

    /// <summary>
    /// It registers with the Consul agent on its machine, with health checks, and finds the others there. Consul's key
    /// <c>daprdynamo/{cluster}/founder</c> decides which node creates the cluster.
    /// </summary>
    Consul,
}

/// <summary>The settings of a storage node: the section <c>Dynamo</c> of its configuration.</summary>
public sealed record NodeOptions : IValidatableObject
{
    /// <summary>The section's name.</summary>
    public const string Section = "Dynamo";

    private static readonly StorageNodeOptions EngineDefaults = new();

    /// <summary>
    /// Unique id of this node in its cluster: 1 to 63 lower-case letters, digits and inner hyphens. With Dapr it is the app id, which is
    /// used when this is not set.
    /// </summary>
    public string NodeId { get; init; } = "node-1";

    /// <summary>Name of the cluster: 1 to 64 characters, the same on every node. Nodes of clusters with other names are rejected.</summary>
    [StringLength(64, MinimumLength = 1)]
    public string ClusterName { get; init; } = NodeDefaults.ClusterName;

    /// <summary>
    /// Failure domain of this node, such as a rack or an availability zone. Replicas of a key are spread over zones. Fixed once the node
    /// has joined.
    /// </summary>
    [StringLength(64, MinimumLength = 1)]
    public string Zone { get; init; } = NodeDefaults.Zone;

    /// <summary>How nodes reach each other. The same on every node.</summary>
    public TransportKind Transport { get; init; } = TransportKind.Direct;

    /// <summary>How a new node finds its cluster.</summary>
    public DiscoveryKind Discovery { get; init; } = DiscoveryKind.Seeds;

    /// <summary>
    /// Members that a new node asks for the cluster: <c>http://host:port</c>, <c>id=http://host:port</c>, or with Dapr an app id. All nodes
    /// may have the same list, their own address included. Without an id a name may stand for several nodes, as that of a headless service
    /// does; all of them must answer before a cluster is created. If no cluster exists yet, a node that is first in its own list creates it,
    /// or else the node with the lowest id. Empty: the node creates a cluster of its own. Keep them after the first start: a node
    /// needs them when it has lost its data, and while members have moved to new addresses.
    /// </summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>
    /// Address of the Consul agent, <c>http://host:port</c>. Empty: <c>CONSUL_HTTP_ADDR</c>, or else the agent on this machine.
    /// </summary>
    public string ConsulAddress { get; init; } = "";

    /// <summary>Access token for Consul. Empty: <c>CONSUL_HTTP_TOKEN</c>, or else none.</summary>
    public string ConsulToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>
    /// Whether Consul's health checks accept any certificate of this node. Set it when the node serves HTTPS with a certificate whose authority
    /// the Consul agent does not know; without it, the check never passes.
    /// </summary>
    public bool ConsulSkipTlsVerify { get; init; }

    /// <summary>
    /// Address at which other nodes reach this one, <c>http://host:port</c>. Empty: the first address the node listens on, or if that is
    /// every address, the one that faces the seeds. Required with Consul and without Dapr when the node listens on every address.
    /// </summary>
    public string AdvertisedAddress { get; init; } = "";

    /// <summary>
    /// Port for connections from other nodes; with Dapr, the port that the sidecar calls. 0: any free port. Not set: 1000 above the first
    /// port the node listens on; with Dapr, <c>APP_PORT</c>.
    /// </summary>
    [Range(0, 65_535)]
    public int? PeerPort { get; init; }

    /// <summary>
    /// PEM file with the certificate authorities that sign the nodes' certificates. Empty: those the machine trusts. Connections between
    /// nodes use TLS when <c>Kestrel:Endpoints:Peer:Certificate:Path</c> and <c>KeyPath</c> are set. The certificate must be valid for the
    /// advertised host, as server and as client. <c>Kestrel:Endpoints:Peer:ClientCertificateMode=RequireCertificate</c> makes it mutual.
    /// </summary>
    public string PeerAuthority { get; init; } = "";

    /// <summary>
    /// Whether the node connects to other nodes only with TLS. Set it once all nodes have certificates. Until then an attacker on the
    /// network could turn TLS off.
    /// </summary>
    public bool PeerTlsOnly { get; init; }

    /// <summary>Id of a dead member that this new node replaces. It takes over the same tokens.</summary>
    public string Replaces { get; init; } = "";

    /// <summary>
    /// Whether the node leaves the cluster when it is stopped, after it has handed over its data. No effect under <c>dapr run</c>, which kills
    /// the sidecars first and gives the node five seconds.
    /// </summary>
    public bool LeaveOnShutdown { get; init; }

    /// <summary>
    /// How long leaving may delay the shutdown, in seconds. If it takes longer, the node continues to leave at its next start.
    /// </summary>
    [Range(1, 86_400)]
    public int LeaveTimeoutSeconds { get; init; } = 60;

    /// <summary>How long a member must be silent, in seconds, before other members join or leave without its confirmation.</summary>
    [Range(1, 3600)]
    public int DownAfterSeconds { get; init; } = EngineDefaults.DownAfterMs / 1000;

    /// <summary>How many partitions a node copies at once when it takes them over.</summary>
    [Range(1, 64)]
    public int MaxTransfers { get; init; } = EngineDefaults.MaxTransfers;

    /// <summary>Q: number of partitions, a power of two. Fixed when the cluster is created.</summary>
    public int Partitions { get; init; } = NodeDefaults.Partitions;

    /// <summary>N: how many nodes keep each key.</summary>
    [Range(1, QuorumSettings.MaxReplicas)]
    public int Replicas { get; init; } = NodeDefaults.Replicas;

    /// <summary>R: how many replicas must answer a read, 1 to N.</summary>
    public int ReadQuorum { get; init; } = NodeDefaults.ReadQuorum;

    /// <summary>W: how many replicas must have a write on disk before it is acknowledged, 1 to N.</summary>
    public int WriteQuorum { get; init; } = NodeDefaults.WriteQuorum;

    /// <summary>Where the node keeps its data.</summary>
    public StorageKind Storage { get; init; } = StorageKind.Sqlite;

    /// <summary>Folder of the node's database. Empty: <c>data/{NodeId}</c> below the working directory.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>
    /// Set this for the first start after restoring the data folder of a single-node cluster from a backup. The node then writes under a
    /// new identity, so that new versions are not mistaken for old ones. In a larger cluster a node detects an old folder by itself and
    /// copies what it missed from the other replicas.
    /// </summary>
    public bool RenewGeneration { get; init; }

    /// <summary>How long a client's request may take, in milliseconds.</summary>
    [Range(10, 600_000)]
    public int RequestTimeoutMs { get; init; } = 5000;

    /// <summary>
    /// Maximum number of client requests in progress. More are answered with 503 and <c>Retry-After</c>. A busy node accepts fewer, so that
    /// requests take a twentieth of <c>RequestTimeoutMs</c> on average.
    /// </summary>
    [Range(1, 1_000_000)]
    public int MaxConcurrentRequests { get; init; } = 2048;

    /// <summary>Minimum wait for a slow replica, in milliseconds, before another one is asked too (hedging).</summary>
    [Range(1, 60_000)]
    public int MinHedgeDelayMs { get; init; } = EngineDefaults.MinHedgeDelayMs;

    /// <summary>Maximum wait for a slow replica, in milliseconds, before another one is asked too (hedging).</summary>
    [Range(1, 60_000)]
    public int MaxHedgeDelayMs { get; init; } = EngineDefaults.MaxHedgeDelayMs;

    /// <summary>
    /// Whether other members stand in for replicas that cannot be reached. False: only the replicas themselves count, and requests fail
    /// when too few of them answer.
    /// </summary>
    public bool SloppyQuorum { get; init; } = EngineDefaults.SloppyQuorum;

    /// <summary>Interval between heartbeats to each member, in milliseconds.</summary>
    [Range(10, 60_000)]
    public int HeartbeatIntervalMs { get; init; } = EngineDefaults.HeartbeatIntervalMs;

    /// <summary>
    /// Timeout of a heartbeat, in milliseconds. After two timeouts in a row a member is suspect. A disk that completes nothing for four
    /// times this long, and at least four seconds, is stalled.
    /// </summary>
    [Range(10, 60_000)]
    public int HeartbeatTimeoutMs { get; init; } = EngineDefaults.HeartbeatTimeoutMs;

    /// <summary>Maximum number of hints: records kept for members that cannot be reached. Beyond it, no more are accepted.</summary>
    [Range(0, 1_000_000_000)]
    public long MaxHints { get; init; } = EngineDefaults.MaxHints;

    /// <summary>
    /// Maximum age of a hint, in seconds. Older ones are given to another replica, and anti-entropy brings the member up to date.
    /// </summary>
    [Range(1, 31_536_000)]
    public int MaxHintAgeSeconds { get; init; } = (int)(EngineDefaults.MaxHintAgeMs / 1000);

    /// <summary>Maximum number of hints sent to one member at a time.</summary>
    [Range(1, 1024)]
    public int MaxHandoffInFlight { get; init; } = EngineDefaults.MaxHandoffInFlight;

    /// <summary>Interval between comparisons with the other replicas (anti-entropy), in milliseconds.</summary>
    [Range(100, 86_400_000)]
    public int ExchangeIntervalMs { get; init; } = EngineDefaults.ExchangeIntervalMs;

    /// <summary>
    /// Time in which the node reads all its data once, in hours, to find damaged records. It replaces them from the other replicas.
    /// </summary>
    [Range(1, 87_600)]
    public int ScrubIntervalHours { get; init; } = (int)(EngineDefaults.ScrubIntervalMs / 3_600_000);

    /// <summary>Minimum time that a deleted key is remembered, in seconds.</summary>
    [Range(0, 31_536_000)]
    public int TombstoneGraceSeconds { get; init; } = (int)(EngineDefaults.TombstoneGraceMs / 1000);

    /// <summary>
    /// Name of the Dapr secret store that holds this section's tokens, under the names of the settings. Read at start; it overrides tokens
    /// set elsewhere. Empty: none.
    /// </summary>
    public string SecretStore { get; init; } = "";

    /// <summary>
    /// Secret shared by all nodes; it also protects <c>/admin</c>, <c>/telemetry</c> and <c>/metrics</c>. Empty: no protection. After a
    /// change, clocks that clients read before are rejected.
    /// </summary>
    public string ClusterToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>Secret that clients send as <c>Authorization: Bearer</c>. Empty: no authentication.</summary>
    public string ApiToken { get; init => field = Secrets.Trim(value); } = "";

    /// <summary>
    /// Whether the node may start without <c>ClusterToken</c> or <c>ApiToken</c> when other machines can reach it. Anybody can then do what
    /// the missing token would protect.
    /// </summary>
    public bool AllowAnonymous { get; init; }

    /// <summary>The engine's part of the settings.</summary>
    internal StorageNodeOptions Engine => new()
    {
        SloppyQuorum = SloppyQuorum,
        MinHedgeDelayMs = MinHedgeDelayMs,
        MaxHedgeDelayMs = MaxHedgeDelayMs,
        HeartbeatIntervalMs = HeartbeatIntervalMs,
        HeartbeatTimeoutMs = HeartbeatTimeoutMs,
        MaxHints = MaxHints,
        MaxHintAgeMs = MaxHintAgeSeconds * 1000L,
        MaxHandoffInFlight = MaxHandoffInFlight,
        ExchangeIntervalMs = ExchangeIntervalMs,
        ScrubIntervalMs = ScrubIntervalHours * 3_600_000L,
        TombstoneGraceMs = TombstoneGraceSeconds * 1000L,
        DownAfterMs = DownAfterSeconds * 1000,
        MaxTransfers = MaxTransfers,
    };

    /// <summary>The folder in effect.</summary>
    internal string DataDirectoryInEffect => DataDirectory.Length > 0 ? DataDirectory : Path.Combine("data", NodeId);

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (!Core.Ring.NodeId.IsValid(NodeId))
        {
            yield return Invalid(nameof(NodeId), $"'{NodeId}' must be 1 to 63 lower-case letters, digits and inner hyphens");
        }

        if (Partitions is < 1 or > PartitionSpace.MaxCount || !BitOperations.IsPow2(Partitions))
        {
            yield return Invalid(nameof(Partitions), Text($"{Partitions} is not a power of two from 1 to {PartitionSpace.MaxCount}"));
        }

        if (ReadQuorum < 1 || ReadQuorum > Replicas)
        {
            yield return Invalid(nameof(ReadQuorum), Text($"{ReadQuorum} is not 1 to {Replicas}, the number of replicas"));
        }

        if (WriteQuorum < 1 || WriteQuorum > Replicas)
        {
            yield return Invalid(nameof(WriteQuorum), Text($"{WriteQuorum} is not 1 to {Replicas}, the number of replicas"));
        }

        if (MinHedgeDelayMs > MaxHedgeDelayMs)
        {
            yield return Invalid(nameof(MinHedgeDelayMs), Text($"{MinHedgeDelayMs} is more than {nameof(MaxHedgeDelayMs)}, {MaxHedgeDelayMs}"));
        }

        if (AdvertisedAddress.Length > 0 && !HostAddress.TryParse(AdvertisedAddress, out _))
        {
            yield return Invalid(nameof(AdvertisedAddress), $"'{HostAddress.Shown(AdvertisedAddress)}' is not of the form http://host:port");
        }

        if (PeerAuthority.Length > 0 && PeerTls.ReadAuthorities(PeerAuthority) is null)
        {
            yield return Invalid(nameof(PeerAuthority), $"'{PeerAuthority}' is not a readable PEM file with certificates");
        }

        if (Transport == TransportKind.Dapr && (PeerAuthority.Length > 0 || PeerTlsOnly))
        {
            yield return Invalid(PeerTlsOnly ? nameof(PeerTlsOnly) : nameof(PeerAuthority), "with Dapr the sidecars encrypt, with mTLS of their own");
        }

        if (Replaces.Length > 0 && (!Core.Ring.NodeId.IsValid(Replaces) || Replaces == NodeId))
        {
            yield return Invalid(nameof(Replaces), $"'{Replaces}' is not the id of another node");
        }

        foreach (var problem in Seed.ProblemsOf(Seeds, throughDapr: Transport == TransportKind.Dapr))
        {
            yield return Invalid(nameof(Seeds), problem);
        }

        if (Discovery == DiscoveryKind.Consul && Seeds.Count > 0)
        {
            yield return Invalid(nameof(Seeds), "seeds are not used with Consul: remove them");
        }

        if (ConsulAddress.Length > 0 && !HostAddress.TryParse(ConsulAddress, out _))
        {
            yield return Invalid(nameof(ConsulAddress), $"'{HostAddress.Shown(ConsulAddress)}' is not of the form http://host:port");
        }

        foreach (var blank in Secrets.BlankOnes((nameof(ClusterToken), ClusterToken), (nameof(ApiToken), ApiToken), (nameof(ConsulToken), ConsulToken)))
        {
            yield return Invalid(blank, Secrets.BlankProblem);
        }

        if (Transport == TransportKind.Dapr && AdvertisedAddress.Length > 0)
        {
            yield return Invalid(nameof(AdvertisedAddress), "it is not used with Dapr, where nodes are called by their app ids: remove it");
        }

        if (Transport == TransportKind.Dapr && Core.Ring.NodeId.IsValid(NodeId) && Uri.CheckHostName(NodeId) != UriHostNameType.Dns)
        {
            yield return Invalid(nameof(NodeId), $"'{NodeId}' looks like an IP address: an app id needs a letter or a hyphen");
        }
    }

    private static ValidationResult Invalid(string name, string problem) => new(problem, [name]);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
