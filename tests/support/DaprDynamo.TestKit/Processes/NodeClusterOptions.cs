namespace DaprDynamo.TestKit.Processes;

/// <summary>The options of a <see cref="NodeCluster"/>. Apart from <see cref="LongTimeouts"/>, nodes keep the product's defaults.</summary>
public sealed record NodeClusterOptions
{
    /// <summary>An argument that raises only the request timeout, for nodes that otherwise have the product's timeouts.</summary>
    public const string LongRequestTimeout = "--Dynamo:RequestTimeoutMs=120000";

    /// <summary>An argument that raises only the heartbeat timeout, for nodes that otherwise have the product's timeouts.</summary>
    public const string LongHeartbeatTimeout = "--Dynamo:HeartbeatTimeoutMs=60000";

    /// <summary>
    /// The value of <see cref="Program"/> that runs the node built from the current source, rather than an earlier release.
    /// </summary>
    public static IReadOnlyList<string> CurrentNodeProgram { get; } = ["DaprDynamo.Node.dll"];

    /// <summary>The number of nodes, which are named node-1, node-2 and so on.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>The assembly to run as a node, followed by any arguments that precede the node's settings.</summary>
    public IReadOnlyList<string> Program { get; init; } = CurrentNodeProgram;

    /// <summary>The storage engine: <c>sqlite</c> or <c>memory</c>.</summary>
    public string Storage { get; init; } = "sqlite";

    /// <summary>The path of a <c>.tar.gz</c> archive with the nodes' initial data directories; null to start empty.</summary>
    public string? InitialDataArchive { get; init; }

    /// <summary>Whether the nodes use Dapr sidecars and Consul discovery, instead of direct connections and seeds.</summary>
    public bool ThroughDapr { get; init; }

    /// <summary>Whether each node listens on a loopback address that only its sidecar knows, instead of on 127.0.0.1.</summary>
    public bool HidesNodesBehindSidecars { get; init; }

    /// <summary>The Consul through which nodes without sidecars discover each other; null to use seeds.</summary>
    public ConsulProcess? Consul { get; init; }

    /// <summary>The token that the nodes' admin endpoints require; null for none.</summary>
    public string? AdminToken { get; init; }

    /// <summary>The environment variables with API tokens for the nodes and sidecars.</summary>
    public IReadOnlyDictionary<string, string> ApiTokenVariables { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether the nodes time out, suspect and hedge as shipped. A test that freezes a node needs that.</summary>
    public bool UsesProductTimeouts { get; init; }

    /// <inheritdoc cref="NodeProcess.Launcher"/>
    public IReadOnlyList<string> Launcher { get; init; } = [];

    /// <summary>Additional arguments for every node.</summary>
    public IReadOnlyList<string> MoreArguments { get; init; } = [];
}
