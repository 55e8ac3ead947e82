using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// The public API of one node, in a cluster that all contract tests share. With five nodes and three replicas, the node does not store two
/// fifths of the keys, so the tests also cover forwarding. The nodes run in the test's process, unless native programs are tested.
/// </summary>
public sealed class NodeApi : IApiUnderTest, IAsyncLifetime
{
    private const int NodeCount = 5;

    private TestCluster? _hosts;
    private NodeCluster? _processes;

    /// <inheritdoc/>
    public KeyApi Api => Nodes["node-1"];

    /// <summary>A client for each node, by the node's ID.</summary>
    public IReadOnlyDictionary<string, KeyApi> Nodes => _hosts is { } hosts
        ? hosts.Nodes.ToDictionary(node => node.Key, node => new KeyApi(hosts.Http, node.Value.Address))
        : _processes!.Nodes.ToDictionary(node => node.Id, node => new KeyApi(_processes.Http, node.Address));

    /// <inheritdoc/>
    public string Output() => _hosts?.Output(linesOfEach: 15) ?? _processes!.Output(linesOfEach: 15);

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        if (NativePrograms.Folder is null)
        {
            _hosts = await TestCluster.StartAsync(NodeCount);
        }
        else
        {
            _processes = await NodeCluster.StartAsync(new() { Nodes = NodeCount });
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (_hosts?.DisposeAsync() ?? default);
        await (_processes?.DisposeAsync() ?? default);
    }
}

/// <summary>Shares one cluster among all contract tests that run against a node.</summary>
[CollectionDefinition(Name)]
public sealed class NodeApiCollection : ICollectionFixture<NodeApi>
{
    public const string Name = "The API of a node";
}
