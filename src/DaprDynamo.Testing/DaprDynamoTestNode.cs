using DaprDynamo.Testing.Hosting;

namespace DaprDynamo.Testing;

/// <summary>A node of a <see cref="DaprDynamoTestCluster"/>. It keeps its address and its data while it is stopped.</summary>
public sealed class DaprDynamoTestNode
{
    private readonly MemoryCluster _cluster;
    private readonly MemoryNode _node;

    internal DaprDynamoTestNode(MemoryCluster cluster, MemoryNode node)
    {
        _cluster = cluster;
        _node = node;
    }

    /// <summary>The node's ID: <c>node-1</c> for the first.</summary>
    public string Id => _node.Id;

    /// <summary>The loopback address of the node's HTTP API.</summary>
    public Uri Address => _node.Address;

    /// <summary>Whether the node is running.</summary>
    public bool IsRunning => _node.IsRunning;

    /// <summary>Stops the node, if it is running, and returns when the other nodes have noticed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StopAsync(CancellationToken cancellationToken = default) => _cluster.StopAsync([_node], cancellationToken);

    /// <summary>
    /// Starts the node, if it is stopped. If a majority of the nodes then runs, it returns when they serve requests; if all do, when they
    /// have also received the writes that they missed.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task StartAsync(CancellationToken cancellationToken = default) => _cluster.StartAsync([_node], cancellationToken);
}
