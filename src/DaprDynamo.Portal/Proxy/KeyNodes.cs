using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Selects the nodes for a proxied request, and ranks them as the .NET client does. The portal's polls serve as its probes: a node that has
/// failed or rejected a request is avoided until it has reported its statistics again. Thread-safe.
/// </summary>
internal sealed class KeyNodes(LiveCluster live) : INodeObserver
{
    // By node ID, and only for members, which bounds the table.
    private readonly ConcurrentDictionary<string, Setback> _setbacks = new(StringComparer.Ordinal);

    /// <summary>Returns the nodes to try for a request, in the order of preference that <see cref="NodeOrder"/> defines.</summary>
    /// <param name="cluster">The portal's current view of the cluster.</param>
    /// <param name="key">The key; null if any node can serve the request.</param>
    /// <param name="configured">The configured nodes, which are used until the portal has discovered the members.</param>
    internal IReadOnlyList<NodeAddress> InPreferenceOrder(ClusterSnapshot cluster, Key? key, IEnumerable<NodeAddress> configured)
    {
        if (cluster.Nodes.IsEmpty)
        {
            return [.. configured];
        }

        return NodeOrder.Of(
            ReplicasOf(cluster, key).Select(nodeId => cluster.Nodes.GetValueOrDefault(nodeId)?.Address).OfType<NodeAddress>(),
            cluster.Nodes.Values.Select(static node => node.Address),
            node => RankOf(cluster.Nodes[node.Name]));
    }

    /// <summary>Returns the key's replicas that do not respond to the portal's polls. Without a key, any node may be needed.</summary>
    internal static IEnumerable<string> ListDown(ClusterSnapshot cluster, Key? key) => cluster.Nodes.Values.Where(IsDown)
        .Select(static node => node.Address.Name)
        .Where(nodeId => key is null || ReplicasOf(cluster, key).Contains(nodeId));

    public void OnResponse(NodeAddress node, TimeSpan retryAfter)
    {
        if (retryAfter > TimeSpan.Zero)
        {
            Record(node, NodeOrder.BusyRank);
        }
    }

    public void OnFailure(NodeAddress node) => Record(node, NodeOrder.FailedRank);

    /// <summary>The node's next poll is already on its way, and shows whether it has frozen.</summary>
    public void OnSlow(NodeAddress node)
    {
    }

    private static IReadOnlyList<string> ReplicasOf(ClusterSnapshot cluster, Key? key) => key is not null && cluster.Ring is { } ring
        ? ring.PreferenceLists[new PartitionSpace(ring.Partitions).PartitionOf(key)]
        : [];

    private static bool IsDown(NodeSnapshot node) => node is { Feed: FeedState.Lost } or { IsStale: true };

    private int RankOf(NodeSnapshot node) => node switch
    {
        _ when IsDown(node) => NodeOrder.FailedRank,
        _ when _setbacks.TryGetValue(node.Address.Name, out var setback) && ReferenceEquals(setback.Stats, node.Stats) => setback.Rank,
        { Feed: FeedState.Connecting } => NodeOrder.BusyRank,
        _ => NodeOrder.ResponsiveRank,
    };

    private void Record(NodeAddress node, int rank)
    {
        var members = live.Current.Nodes;
        _setbacks[node.Name] = new(rank, members.GetValueOrDefault(node.Name)?.Stats);
        foreach (var other in _setbacks.Where(each => !members.ContainsKey(each.Key)))
        {
            _setbacks.TryRemove(other);
        }
    }

    /// <param name="Rank">The node's rank.</param>
    /// <param name="Stats">Its latest statistics at the time.</param>
    private sealed record Setback(int Rank, StatsResponse? Stats);
}
