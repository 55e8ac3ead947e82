using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Transfers;

/// <summary>
/// Copies the whole state of a partition's keys (<see cref="KeyStates"/>) between this node and a peer, for joins, leaves, refills and the
/// repair of incomplete copies. In either direction, <see cref="TransferSource"/> reads the pages and <see cref="KeyStateMerger"/> stores
/// them. A transfer pauses between pages, for longer under client load, and resumes where it was interrupted. Anti-entropy takes
/// single pages, and only their records: two replicas that both vote must not adopt each other's votes.
/// </summary>
internal sealed class KeyStateTransfer(
    NodeContext node, ReplicaClient replicas, TransferSource localSource, KeyStateMerger merger, RecordHandoff handoff, IRecordIndex index)
{
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OverloadRetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<Route, (PeerRequest Next, bool IsIncomplete)> _resumePoints = [];
    private readonly ConcurrentBag<BackgroundThrottle> _throttles =
        [.. Enumerable.Range(0, node.Options.MaxTransfers).Select(_ => new BackgroundThrottle(node.Time))];

    /// <summary>Merges a member's copy of a partition into this node's.</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="sourceId">The member to pull from.</param>
    /// <param name="stopIfIncomplete">Whether to stop as soon as the member reports that its copy is incomplete.</param>
    internal Task<PullOutcome> PullAsync(
        ClusterView view, string sourceId, int partition, CancellationToken stopping, bool stopIfIncomplete = false) =>
        RunAsync(view, Route.Of(view, partition, sourceId, isPush: false), stopIfIncomplete, stopping);

    /// <summary>Merges all that this node can read of a partition into a member's copy.</summary>
    /// <returns>False if the push must be retried.</returns>
    internal async Task<bool> PushAsync(ClusterView view, string targetId, int partition, CancellationToken stopping)
    {
        var outcome = await RunAsync(view, Route.Of(view, partition, targetId, isPush: true), stopIfIncomplete: false, stopping);
        return outcome.Result is PullResult.Complete or PullResult.Incomplete;
    }

    /// <summary>Reads the page of a member's records that follows a key.</summary>
    /// <returns>Null if the request has failed.</returns>
    internal async Task<RecordPage?> ReadRecordsAsync(
        ClusterView view, string sourceId, int partition, Key? after, CancellationToken stopping)
    {
        var request = TransferPage.FirstRequest(partition, after);
        var (response, readAt) = await ReadAsync(view, Route.Of(view, partition, sourceId, isPush: false), request, stopping);
        return TransferPage.Of(request, response) is { } page
            ? new(page.States.Records, (page.Next as PullRecords)?.After, page.IsIncomplete, readAt)
            : null;
    }

    /// <summary>Merges records from <see cref="ReadRecordsAsync"/>, and then pauses as after any other page.</summary>
    /// <returns>False if the merge has failed.</returns>
    internal async Task<bool> MergeRecordsAsync(ClusterView view, RecordPage page, CancellationToken stopping)
    {
        // Unlike a new owner, this node has been serving watches of these keys, so its change log must show the records.
        var isMerged = await merger.MergeRecordsAsync(view, page.Records, MergeCause.Exchange, page.ReadAt, stopping);
        await PauseAsync(page.ReadAt, stopping);
        return isMerged;
    }

    private async Task PauseAsync(long pageStartedAt, CancellationToken stopping)
    {
        var throttle = _throttles.TryTake(out var idle) ? idle : new BackgroundThrottle(node.Time);
        try
        {
            await throttle.PauseAfterStepAsync(pageStartedAt, stopping, node.ClientLatency.BackgroundSlowdownFactor);
        }
        finally
        {
            _throttles.Add(throttle);
        }
    }

    private async Task<PullOutcome> RunAsync(ClusterView view, Route route, bool stopIfIncomplete, CancellationToken stopping)
    {
        foreach (var obsolete in _resumePoints.Keys.Where(interrupted => interrupted.Epoch != view.RingEpoch))
        {
            _resumePoints.TryRemove(obsolete, out _);
        }

        var (request, isIncomplete) = _resumePoints.GetValueOrDefault(route, (TransferPage.FirstRequest(route.Partition), false));
        var sizeBytes = 0L;
        while (node.Members.Current.RingEpoch == view.RingEpoch)
        {
            var (response, readAt) = await ReadAsync(view, route, request, stopping);
            if (TransferPage.Of(request, response) is not { } page)
            {
                var isNotRefilled = response is PeerFailure { Kind: PeerFailureKind.NotCopied };
                return new(isNotRefilled ? PullResult.NotRefilled : PullResult.Failed, sizeBytes);
            }

            var isStored = route.IsPush
                ? await SendAsync(view, route, request, page.States, stopping)
                : await merger.MergeAsync(view, page.States, readAt, stopping);
            if (!isStored)
            {
                break;
            }

            // Leave out the pulls that only poll an incomplete source, because they repeat for as long as it stays incomplete.
            if (!route.IsPush && !stopIfIncomplete)
            {
                index.OnTransferPageStored();
            }

            sizeBytes += page.States.Records.Sum(record => TransferPage.SizeBytesOf(record.Key, record.Value));
            isIncomplete |= page.IsIncomplete;
            if (!page.IsEmpty)
            {
                await PauseAsync(readAt, stopping);
            }

            if (page.Next is null || (isIncomplete && stopIfIncomplete))
            {
                _resumePoints.TryRemove(route, out _);
                return new(isIncomplete ? PullResult.Incomplete : PullResult.Complete, sizeBytes);
            }

            request = page.Next;
            _resumePoints[route] = (request, isIncomplete);
        }

        return new(PullResult.Failed, sizeBytes);
    }

    /// <summary>Reads a page. Backs off while the source serves other transfers, or gives priority to clients.</summary>
    private async Task<(PeerResponse Response, long ReadAt)> ReadAsync(
        ClusterView view, Route route, PeerRequest request, CancellationToken stopping)
    {
        for (var attempt = 1; ; attempt++)
        {
            var readAt = node.Time.GetTimestamp();
            var response = route.IsPush
                ? await localSource.ReadAsync(request with { SenderId = node.SelfId, Ring = view.RingStep }, stopping)
                : await replicas.RequestAsync(view, route.PeerId, request, Deadline.After(PageTimeout, node.Time), stopping);
            if (response is not PeerFailure { Kind: PeerFailureKind.Overloaded }
                || attempt > node.Options.Capacity.MaxTransferOverloadRetries)
            {
                return (response, readAt);
            }

            await Task.Delay(OverloadRetryDelay * attempt, node.Time, stopping);
        }
    }

    /// <summary>Sends a page to the peer. That peer is a replica already, so it gets only the records that it lacks.</summary>
    private async Task<bool> SendAsync(ClusterView view, Route route, PeerRequest request, KeyStates states, CancellationToken stopping)
    {
        var after = (request as PullRecords)?.After;
        foreach (var records in states.Records.Chunk(node.Options.Capacity.MaxRecordsPerPage))
        {
            var confirmed = await handoff.SendMissingAsync(view, route.PeerId, route.Partition, after, records, stopping);
            if (confirmed.Count < records.Length)
            {
                return false;
            }

            after = records[^1].Key;
        }

        var hasPaxosState = states is not { Registers.IsEmpty: true, Receipts.IsEmpty: true, HighestDroppedBallotNumber: 0 };
        if (!hasPaxosState)
        {
            return true;
        }

        var push = new PushPaxosState(states with { Records = [] });
        var response = await replicas.RequestAsync(view, route.PeerId, push, Deadline.After(PageTimeout, node.Time), stopping);
        return response is ReplicaMerged;
    }

    /// <summary>Identifies a transfer, so that it can be resumed. It starts over if the ring or the peer's disk has changed.</summary>
    private readonly record struct Route(ulong Epoch, int Partition, string PeerId, ulong PeerDiskGeneration, bool IsPush)
    {
        internal static Route Of(ClusterView view, int partition, string peerId, bool isPush) =>
            new(view.RingEpoch, partition, peerId, view.Members.GetValueOrDefault(peerId)?.DiskGeneration ?? 0, isPush);
    }
}
