using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>Collects what one page of a listing of all replicas could not read. It is not thread-safe.</summary>
/// <param name="clusterId">The ID of this node's cluster.</param>
/// <param name="hints">The hints, counted before the page was scanned.</param>
internal sealed class ReplicaCoverage(string clusterId, PendingHintCount hints)
{
    private readonly HashSet<string> _unreadNodeIds = new(hints.UnresponsiveNodeIds, StringComparer.Ordinal);
    private bool _hasUnreadPartitions;
    private Key? _unreadKey;
    private long _lostRecords = hints.LostRecords;
    private long _transactionsAfter = hints.Transactions;

    /// <summary>The members that have failed to respond so far.</summary>
    internal IReadOnlySet<string> UnreadNodeIds => _unreadNodeIds;

    internal void AddScan(KeyPage page)
    {
        _unreadNodeIds.UnionWith(page.UnreadReplicaIds);
        _hasUnreadPartitions |= !page.MissingPartitions.IsEmpty;
    }

    /// <summary>Adds a count that was taken after the page was read. A member that missed it may have lost a record meanwhile.</summary>
    internal void AddRecount(PendingHintCount recount)
    {
        _lostRecords = Math.Max(_lostRecords, recount.LostRecords);
        _transactionsAfter = recount.Transactions;
        AddUnreadNodes(recount.UnresponsiveNodeIds);
    }

    internal void AddUnreadNodes(IEnumerable<string> nodeIds) => _unreadNodeIds.UnionWith(nodeIds);

    /// <summary>Records the key that the page skips, because none of its replicas could read it.</summary>
    internal void SkipKey(Key key, IEnumerable<string> replicaIds)
    {
        _unreadKey = key;
        AddUnreadNodes(replicaIds);
    }

    internal ReplicaCoverageResponse ToResponse() => new()
    {
        ClusterId = clusterId,
        UnreadNodes = [.. _unreadNodeIds.Order(StringComparer.Ordinal)],
        PendingHints = hints.Count,
        LostRecords = _lostRecords,
        TransactionsBefore = hints.Transactions,
        TransactionsAfter = _transactionsAfter,
        HasUnreadPartitions = _hasUnreadPartitions,
        UnreadKey = _unreadKey?.ToString(),
    };
}
