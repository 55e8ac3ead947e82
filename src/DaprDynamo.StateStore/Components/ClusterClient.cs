using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.Components;

/// <summary>The client that serves a component's requests, with the members that it knows.</summary>
internal sealed class ClusterClient(DaprDynamoClient keys, ClusterRouter router)
{
    internal DaprDynamoClient Keys => keys;

    /// <summary>The most recently discovered members; null if no node has listed them yet.</summary>
    internal ClusterMembers? Members => router.Map is { ClusterId: { } clusterId } map
        ? new(clusterId, [.. map.Nodes.Select(static node => new NodeResponse(node.Name, node.Uri.AbsoluteUri))])
        : null;
}
