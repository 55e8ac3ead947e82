using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.Components;

/// <summary>The client that serves a component's requests, with the members that it knows.</summary>
internal sealed class ClusterClient(DaprDynamoClient keys, ClusterRouter router, ClusterMembers? fallback)
{
    internal DaprDynamoClient Keys => keys;

    /// <summary>Whether the client has chosen its cluster, which it does with its first request.</summary>
    internal bool HasChosenCluster => router.Map.ClusterId is not null;

    /// <summary>The most recently known members; null if no node has ever listed them.</summary>
    internal ClusterMembers? Members => router.Map is { ClusterId: { } clusterId } map
        ? new(clusterId, [.. map.Nodes.Select(static node => new NodeResponse(node.Name, node.Uri.AbsoluteUri))])
        : fallback;
}
