using DaprDynamo.Contracts.Admin;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Testing;

/// <summary>The options of a <see cref="DaprDynamoTestCluster"/>.</summary>
public sealed class DaprDynamoTestClusterOptions
{
    /// <summary>The number of nodes, from 1 to 16. The default is 3, of which one can stop without any request failing.</summary>
    public int NodeCount { get; init; } = 3;

    /// <summary>
    /// Settings for every node, without the prefix <c>Dynamo:</c>, such as <c>ApiToken</c> or <c>Clients:shop:Write:0</c>. The cluster does
    /// not start if one is unknown or invalid, or concerns the nodes' IDs, addresses, discovery, storage or sources of secrets.
    /// </summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The indexes that the cluster has after its start, and after each reset. They change no result, only its speed.</summary>
    public IList<ValueIndex> Indexes { get; } = [];

    /// <summary>Receives the nodes' log, line by line, on background threads. By default, the log is discarded.</summary>
    public Action<string>? Log { get; init; }

    /// <summary>Adds services to every node, so that the package's own tests can inject faults.</summary>
    internal Action<IServiceCollection>? ConfigureServices { get; init; }
}
