namespace DaprDynamo.Client.Routing;

/// <summary>Orders the nodes that a request is sent to.</summary>
internal static class NodeOrder
{
    /// <summary>The health rank of a node that responds normally. Nodes with a lower rank are tried first.</summary>
    internal const int ResponsiveRank = 0;

    /// <summary>The rank of a node that has asked for a pause.</summary>
    internal const int BusyRank = 1;

    internal const int FailedRank = 2;

    /// <summary>
    /// Sorts the nodes by health. Among equally healthy nodes, the key's replicas come first, because any other node has to forward the
    /// request. An unresponsive node may have recovered, so it remains in the list as a last resort.
    /// </summary>
    /// <param name="replicas">The key's replicas in order of preference; empty if the request has no key.</param>
    /// <param name="nodes">All nodes.</param>
    /// <param name="healthRankOf">Returns one of the ranks above.</param>
    internal static IReadOnlyList<NodeAddress> Of(
        IEnumerable<NodeAddress> replicas, IEnumerable<NodeAddress> nodes, Func<NodeAddress, int> healthRankOf) =>
        [.. replicas.Concat(nodes).Distinct().OrderBy(healthRankOf)];
}
