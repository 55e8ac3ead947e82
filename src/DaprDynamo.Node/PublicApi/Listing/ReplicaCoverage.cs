using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>Collects what one page of a listing of all replicas could not read. It is not thread-safe.</summary>
/// <param name="clusterId">The ID of this node's cluster.</param>
/// <param name="hints">The hints, counted before the page was scanned.</param>
internal sealed class ReplicaCoverage(string clusterId, PendingHintCount hints)
{
    private readonly HashSet<string> _unreadNodeIds = new(hints.UnresponsiveNodeIds, StringComparer.Ordinal);
    private bool _hasUnreadPartitions;

    /// <summary>The members that have failed to respond so far.</summary>
    internal IReadOnlySet<string> UnreadNodeIds => _unreadNodeIds;

    internal void AddScan(KeyPage page)
    {
        _unreadNodeIds.UnionWith(page.UnreadReplicaIds);
        _hasUnreadPartitions |= !page.MissingPartitions.IsEmpty;
    }

    internal void AddUnreadNodes(IEnumerable<string> nodeIds) => _unreadNodeIds.UnionWith(nodeIds);

    internal ReplicaCoverageResponse ToResponse() => new()
    {
        ClusterId = clusterId,
        UnreadNodes = [.. _unreadNodeIds.Order(StringComparer.Ordinal)],
        OutdatedNodes = hints.OutdatedNodeIds,
        PendingHints = hints.Count,
        HasUnreadPartitions = _hasUnreadPartitions,
    };
}
