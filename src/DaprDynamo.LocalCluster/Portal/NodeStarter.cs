using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Portal;

/// <summary>Lets the portal add nodes to the local cluster, stop them and start them again.</summary>
internal sealed class NodeStarter(LocalNodeManager nodes, LocalClusterOptions options) : INodeStarter, INodeSwitch
{
    // The portal's reports of the nodes can be this old.
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(3);

    public int? StartingNodeCount => nodes.ReadyFor > ReportDelay ? null : nodes.Count;

    public DateTimeOffset StartingUntil =>
        nodes.ReadyFor is { } readyFor ? TimeProvider.System.GetUtcNow() - readyFor + ReportDelay : DateTimeOffset.MaxValue;

    public IReadOnlyList<string> RunningNodeIdsAndAddresses => [.. nodes.Running.Select(node => $"{node.Id}={node.Address}")];

    public string NextId => LocalClusterOptions.NodeIdOf(nodes.NextFreeNodeNumber ?? LocalControl.MaxNodes);

    public IReadOnlyList<string> Stopped => [.. nodes.Stopped.Select(entry => entry.Id)];

    public bool LosesDataOnStop => options.DataDirectory is null;

    public async Task<string> StartAsync(string? zone, CancellationToken cancellationToken) =>
        (await nodes.AddAsync(zone, cancellationToken)).Id;

    public Task StopAsync(string nodeId, CancellationToken cancellationToken) => nodes.StopAsync(nodeId, cancellationToken);

    public Task RestartAsync(string nodeId, CancellationToken cancellationToken) => nodes.RestartAsync(nodeId, cancellationToken);
}
