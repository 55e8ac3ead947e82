using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// The public API of one node, in a cluster that all contract tests share. With five nodes and three replicas, the node does not store two
/// fifths of the keys, so the tests also cover forwarding.
/// </summary>
public sealed class NodeApi : IApiUnderTest, IAsyncLifetime
{
    private TestCluster? _cluster;

    /// <inheritdoc/>
    public KeyApi Api => ApiOf(Cluster[1]);

    public TestCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    /// <summary>Returns a client for the API of the given node.</summary>
    public KeyApi ApiOf(TestNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new KeyApi(Cluster.Http, node.Address);
    }

    /// <inheritdoc/>
    public string Output() => Cluster.Output(linesOfEach: 15);

    /// <inheritdoc/>
    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(5);

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}

/// <summary>Shares one cluster among all contract tests that run against a node.</summary>
[CollectionDefinition(Name)]
public sealed class NodeApiCollection : ICollectionFixture<NodeApi>
{
    public const string Name = "The API of a node";
}
