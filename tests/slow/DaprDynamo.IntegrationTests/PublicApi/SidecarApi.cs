using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>The public API as a Dapr application calls it: by service invocation through its own sidecar.</summary>
public sealed class SidecarApi : IApiUnderTest, IAsyncLifetime
{
    /// <summary>The token with which nodes authenticate to each other, and operators to the admin API.</summary>
    public const string ClusterToken = "shared by the nodes";

    private NodeCluster? _cluster;

    /// <inheritdoc/>
    public KeyApi Api
    {
        get
        {
            Needs.Consul();
            return ThroughSidecar(Cluster, Cluster.Nodes[0], Cluster.Nodes[1]);
        }
    }

    public NodeCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    /// <summary>
    /// Returns a client that calls <paramref name="node"/> through the sidecar of <paramref name="at"/>, which may be the same node.
    /// </summary>
    public static KeyApi ThroughSidecar(NodeCluster cluster, NodeProcess at, NodeProcess node)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(at);
        ArgumentNullException.ThrowIfNull(node);
        return new KeyApi(cluster.SidecarHttp, at.Sidecar!.HttpAddress, $"/v1.0/invoke/{node.Id}/method");
    }

    /// <inheritdoc/>
    public string Output() => _cluster?.Output(linesOfEach: 15) ?? "";

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        if (Programs.Consul is not null)
        {
            _cluster = await NodeCluster.StartAsync(new NodeClusterOptions
            {
                Nodes = 3,
                Storage = "memory",
                ThroughDapr = true,
                MoreArguments = [$"--Dynamo:ClusterToken={ClusterToken}", "--Dynamo:AllowAnonymous=true"],
                AdminToken = ClusterToken,
                ApiTokenVariables = new Dictionary<string, string>(StringComparer.Ordinal) { ["APP_API_TOKEN"] = "shown by the sidecar" },
            });
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}

/// <summary>Shares one cluster among all contract tests that run through sidecars.</summary>
[CollectionDefinition(Name)]
public sealed class SidecarApiCollection : ICollectionFixture<SidecarApi>
{
    public const string Name = "The API through sidecars";
}
