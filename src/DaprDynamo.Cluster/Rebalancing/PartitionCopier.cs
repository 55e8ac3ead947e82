using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies one partition from the members that lose it in a ring change, so that this node holds every write that they hold and can replace
/// them in any quorum. If one of those members is down or may itself lack writes, or if this node is recovering from a lost disk, it copies
/// from all other replicas instead. It pauses between pages, and for longer under client load.
/// </summary>
internal sealed class PartitionCopier(
    NodeContext node,
    TransferLedger ledger,
    ReplicaClient replicas,
    PeerStatusTable statuses,
    TransferPageApplier applier,
    ReceiptTransfer receipts,
    RingChangeBarrier barrier)
{
    private static readonly TimeSpan PullTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OverloadRetryDelay = TimeSpan.FromMilliseconds(10);

    // The resume point of each interrupted pull: the last key of the last page that was merged.
    private readonly ConcurrentDictionary<PullSource, (Key LastKey, bool IsIncomplete)> _resumePoints = [];
    private readonly ConcurrentDictionary<int, ImmutableArray<string>> _awaitedOwnersByPartition = [];
    private readonly ConcurrentBag<BackgroundThrottle> _throttles =
        [.. Enumerable.Range(0, node.Options.MaxTransfers).Select(_ => new BackgroundThrottle(node.Time))];

    /// <summary>Copies a partition's records, Paxos registers and receipts (outcomes of idempotent writes).</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>The sources and size of the copy; null if the copy must be retried.</returns>
    internal async Task<CopiedPartition?> CopyAsync(ClusterView view, int partition, CancellationToken stopping)
    {
        foreach (var obsolete in _resumePoints.Keys.Where(source => source.Epoch != view.RingEpoch))
        {
            _resumePoints.TryRemove(obsolete, out _);
        }

        var owners = view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds;
        var otherOwners = owners.Remove(node.SelfId);
        var outgoingOwners = otherOwners.RemoveAll(view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Contains);
        var pulls = new Dictionary<string, PullResult>(StringComparer.Ordinal);
        var sizeBytes = 0L;
        if (outgoingOwners.Length > 0 && !ledger.IsRefillingAfterDataLoss && !outgoingOwners.Any(barrier.IsDown))
        {
            sizeBytes += await CopyFromAsync(outgoingOwners);
            if (pulls.Values.All(pull => pull == PullResult.Complete))
            {
                return new CopiedPartition(CopySources.Complete, sizeBytes);
            }
        }

        // Pull from every previous owner that is not down, because any of them may be the only reachable one that has a write.
        var sources = otherOwners.RemoveAll(nodeId => pulls.ContainsKey(nodeId) || barrier.IsDown(nodeId));
        var faulty =
            sources.RemoveAll(nodeId => !ledger.IsRefillingAfterDataLoss || statuses.HealthOf(nodeId) is not { IsDiskFaulty: true });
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
                var pull = await PullAsync(view, sourceId, partition, stopping);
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
    /// <param name="partition">The partition.</param>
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
                "The data of partition {Partition} is lost, "
                + "because a member was removed by force while all replicas of the partition ({Keepers}) were unavailable",
                partition, string.Join(", ", otherOwners));
            return true;
        }

        // Retry an unresponsive source until it responds or counts as down, because it may hold the only copy of some writes.
        if (pulls.ContainsValue(PullResult.Failed))
        {
            return false;
        }

        // Treat the partition as copied if any owner supplied data. If this node is recovering from a lost disk, also treat it as copied if
        // every other owner reports that it has lost the data too. An owner that is down must be waited for, because it may still have the
        // data.
        var mayReturn = RingChangeBarrier.MembersThatMustConfirm(view).Intersect(otherOwners, StringComparer.Ordinal);
        return pulls.Values.Any(pull => pull is PullResult.Complete or PullResult.Incomplete)
            || (ledger.IsRefillingAfterDataLoss && mayReturn.All(pulls.ContainsKey));
    }

    /// <summary>Pulls one member's copy of a partition, page by page, and resumes an interrupted pull.</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="sourceId">The member to pull from.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <param name="stopIfIncomplete">Whether to stop as soon as the member reports that its copy is incomplete.</param>
    internal async Task<PullOutcome> PullAsync(
        ClusterView view, string sourceId, int partition, CancellationToken stopping, bool stopIfIncomplete = false)
    {
        var source = new PullSource(view.RingEpoch, partition, sourceId, view.Members.GetValueOrDefault(sourceId)?.DiskGeneration ?? 0);
        var (after, isIncomplete) = _resumePoints.TryGetValue(source, out var resumePoint) ? resumePoint : (null, false);
        var retries = 0;
        var sizeBytes = 0L;
        if (!_throttles.TryTake(out var throttle))
        {
            throttle = new BackgroundThrottle(node.Time);
        }

        try
        {
            while (true)
            {
                var started = node.Time.GetTimestamp();
                var request = new PullRecords(partition, after) { SkipsCorrupt = true };
                var response = await replicas.RequestAsync(view, sourceId, request, Deadline.After(PullTimeout, node.Time), stopping);
                if (response is PeerFailure { Kind: PeerFailureKind.Overloaded }
                    && retries < node.Options.Capacity.MaxTransferOverloadRetries)
                {
                    // The peer is overloaded: it is serving other transfers, or is giving priority to clients. Back off and retry.
                    retries++;
                    await Task.Delay(OverloadRetryDelay * retries, node.Time, stopping);
                    continue;
                }

                if (response is not RecordsPulled page)
                {
                    var isNotRefilled = response is PeerFailure { Kind: PeerFailureKind.NotCopied };
                    return new(isNotRefilled ? PullResult.NotRefilled : PullResult.Failed, sizeBytes);
                }

                var isMerged = await applier.ApplyAsync(view, page, started, stopping);
                if (!isMerged)
                {
                    return new(PullResult.Failed, sizeBytes);
                }

                sizeBytes += page.Records.Sum(record => OwnershipTransfer.SizeBytesOf(record.Key, record.Value));
                if (TransferPageApplier.LastKeyOf(page) is not null)
                {
                    await throttle.PauseAfterStepAsync(started, stopping, node.ClientLatency.BackgroundSlowdownFactor);
                }

                var hasAllReceipts = !page.HasReceipts || await receipts.PullAsync(view, sourceId, partition, throttle, stopping);
                if (!hasAllReceipts)
                {
                    return new(PullResult.Failed, sizeBytes);
                }

                isIncomplete |= page.MayLackRecords;
                if (page.IsLastPage || (isIncomplete && stopIfIncomplete))
                {
                    _resumePoints.TryRemove(source, out _);
                    return new(isIncomplete ? PullResult.Incomplete : PullResult.Complete, sizeBytes);
                }

                retries = 0;
                after = TransferPageApplier.LastKeyOf(page);
                _resumePoints[source] = (after!, isIncomplete);
                if (node.Members.Current.RingEpoch != view.RingEpoch)
                {
                    return new(PullResult.Failed, sizeBytes);
                }
            }
        }
        finally
        {
            _throttles.Add(throttle);
        }
    }

    /// <summary>
    /// Identifies the pull of one partition from one member in one ring epoch, so that it can be resumed. It includes that member's disk
    /// generation, because a pull must start over if the member's disk was replaced.
    /// </summary>
    private readonly record struct PullSource(ulong Epoch, int Partition, string SourceId, ulong DiskGeneration);
}

/// <summary>A partition that this node has copied.</summary>
/// <param name="Sources">Which previous owners were copied from, and whether they suffice for a complete copy.</param>
/// <param name="SizeBytes">The size of the records that the last attempt merged.</param>
internal sealed record CopiedPartition(CopySources Sources, long SizeBytes);

/// <summary>How a pull from one member ended, and how much data it transferred.</summary>
/// <param name="Result">How the pull ended.</param>
/// <param name="SizeBytes">The size of the records in the pages that were merged completely.</param>
internal readonly record struct PullOutcome(PullResult Result, long SizeBytes);

/// <summary>The result of pulling a partition from one member.</summary>
internal enum PullResult
{
    /// <summary>The member's copy is complete, and all of it was merged.</summary>
    Complete,

    /// <summary>
    /// The member's data was merged, but may lack writes: the member skipped corrupt records, or has itself copied the partition from too
    /// few previous owners.
    /// </summary>
    Incomplete,

    /// <summary>The member lost the partition with its disk, and has not copied it back from the other replicas yet.</summary>
    NotRefilled,

    /// <summary>The pull was interrupted and must be retried.</summary>
    Failed,
}
