using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies one partition from the members that lose it in a ring change, so that this node holds every write that they hold and can replace
/// them in any quorum. If one of those members is down or may itself lack writes, or if this node is recovering from a lost disk, it copies
/// from all other replicas instead.
/// </summary>
internal sealed class PartitionCopier(NodeContext node, PeerStatusTable statuses, KeyStateTransfer transfer, RingChangeBarrier barrier)
{
    private readonly ConcurrentDictionary<int, ImmutableArray<string>> _awaitedOwnersByPartition = [];

    private bool IsRefill => node.Recovery.State.Transfer.IsRefill;

    /// <summary>Copies a partition's records, Paxos registers and receipts (outcomes of idempotent writes).</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <returns>The sources and size of the copy; null if the copy must be retried.</returns>
    internal async Task<CopiedPartition?> CopyAsync(ClusterView view, int partition, CancellationToken stopping)
    {
        var owners = view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds;
        var otherOwners = owners.Remove(node.SelfId);
        var outgoingOwners = otherOwners.RemoveAll(view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Contains);
        var pulls = new Dictionary<string, PullResult>(StringComparer.Ordinal);
        var sizeBytes = 0L;
        if (outgoingOwners.Length > 0 && !IsRefill && !outgoingOwners.Any(barrier.IsDown))
        {
            sizeBytes += await CopyFromAsync(outgoingOwners);
            if (pulls.Values.All(pull => pull == PullResult.Complete))
            {
                return new CopiedPartition(CopySources.Complete, sizeBytes);
            }
        }

        // Pull from every previous owner that is not down, because any of them may be the only reachable one that has a write.
        var sources = otherOwners.RemoveAll(nodeId => pulls.ContainsKey(nodeId) || barrier.IsDown(nodeId));
        var faulty = sources.RemoveAll(nodeId => !IsRefill || statuses.HealthOf(nodeId) is not { IsDiskFaulty: true });
        sizeBytes += await CopyFromAsync(sources.RemoveAll(faulty.Contains));

        // Pull from replicas with a faulty disk only if no other replica supplied data, because waiting for a faulty disk could block this
        // node's recovery from its own disk loss forever. If those replicas are skipped, IncompleteCopyRepair tries them later.
        if (!pulls.Values.Any(pull => pull is PullResult.Complete or PullResult.Incomplete))
        {
            sizeBytes += await CopyFromAsync(faulty);
        }

        var isNothingAvailable = pulls.Values.All(pull => pull == PullResult.NotRefilled);
        _awaitedOwnersByPartition[partition] = isNothingAvailable ? otherOwners.RemoveAll(pulls.ContainsKey) : [];
        if (!IsCopied(view, partition, otherOwners, pulls))
        {
            return null;
        }

        var completeSourceIds = pulls.Keys.Where(sourceId => pulls[sourceId] == PullResult.Complete);
        return new CopiedPartition(
            CopySources.Create(view.Members, owners, node.SelfId).WithCompletedTransfersFrom(completeSourceIds), sizeBytes);

        // Pulls from one member after another until a pull fails, and returns the size of the merged records in bytes.
        async Task<long> CopyFromAsync(ImmutableArray<string> sourceIds)
        {
            var pulledSizeBytes = 0L;
            foreach (var sourceId in sourceIds.TakeWhile(_ => !pulls.ContainsValue(PullResult.Failed)))
            {
                var pull = await transfer.PullAsync(view, sourceId, partition, stopping);
                pulls[sourceId] = pull.Result;
                pulledSizeBytes += pull.SizeBytes;
            }

            return pulledSizeBytes;
        }
    }

    /// <summary>
    /// Returns whether a partition cannot be copied at present: the last attempt found that only members that were down can have its data,
    /// and all of them are still down.
    /// </summary>
    internal bool HasNoLiveSource(int partition) =>
        _awaitedOwnersByPartition.TryGetValue(partition, out var sources) && !sources.IsEmpty && sources.All(barrier.IsDown);

    /// <summary>Returns whether the node has copied all of a partition's data that is currently obtainable.</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="otherOwners">The partition's previous owners, excluding this node.</param>
    /// <param name="pulls">The result for each owner that was pulled from.</param>
    private bool IsCopied(ClusterView view, int partition, ImmutableArray<string> otherOwners, Dictionary<string, PullResult> pulls)
    {
        if (otherOwners.IsEmpty)
        {
            return true;
        }

        if (pulls.Count == 0 && RingChangeBarrier.IsRingChangeForced(view))
        {
            node.Logger.LogError(
                "The data of partition {Partition} is lost unless this node already holds it, "
                + "because a member was removed by force while all other replicas of the partition ({Keepers}) were unavailable",
                partition, string.Join(", ", otherOwners));
            return true;
        }

        // Retry an unresponsive source until it responds or counts as down, because it may hold the only copy of some writes.
        if (pulls.ContainsValue(PullResult.Failed))
        {
            return false;
        }

        // The leader aborts the change for the same reason, but it may not see these owners as down.
        if (!IsRefill && barrier.CouldOldRingSurvive(view, partition, isSkipped: nodeId => !pulls.ContainsKey(nodeId)))
        {
            return false;
        }

        // Treat the partition as copied if any owner supplied data. If this node is recovering from a lost disk, also treat it as copied if
        // every other owner reports that it has lost the data too. An owner that is down must be waited for, because it may still have the
        // data, unless the operator has given it up.
        var mayReturn = otherOwners.Where(nodeId => RingChangeBarrier.MayStillRespond(view, nodeId, barrier.IsDown));
        return pulls.Values.Any(pull => pull is PullResult.Complete or PullResult.Incomplete)
            || (IsRefill && mayReturn.All(pulls.ContainsKey));
    }
}

/// <summary>A partition that this node has copied.</summary>
/// <param name="Sources">Which previous owners were copied from, and whether they suffice for a complete copy.</param>
/// <param name="SizeBytes">The size of the records that the last attempt merged.</param>
internal sealed record CopiedPartition(CopySources Sources, long SizeBytes);
