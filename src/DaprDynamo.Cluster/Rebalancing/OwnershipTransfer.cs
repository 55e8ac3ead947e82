using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies the partitions that this node gains in a ring change (step 3 in <see cref="RingChangeCoordinator"/>), or all its partitions after
/// it lost its disk. For a ring change, copying starts only after every member that is not down has finished its requests that use an older
/// ring view, so every later write reaches the new owners directly. Members that are down are skipped; see <c>RingChangeBarrier</c>.
/// <see cref="PartitionCopier"/> copies each partition.
/// </summary>
internal sealed class OwnershipTransfer(
    NodeContext node, HintStore hints, RingChangeBarrier barrier, PartitionCopier copy,
    IncompleteCopyRepair completion, LeaveHandoff leaveHandoff)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The delay before a node that lost its disk starts to copy its partitions again. A Paxos round in progress may still count a vote (a
    /// promise or an accept) that this node cast before it lost the disk. Any such round ends within this delay, so the copy includes every
    /// proposal that the lost vote helped to choose.
    /// </summary>
    private static readonly TimeSpan DelayBeforeCopyAfterDiskLoss = AcceptorRound.VoteTimeout * 1.25;

    private (long Number, long SeenAt)? _latestRefillTask;
    private long _bytesCopied;
    private long _bytesCopiedAtStart;
    private long _startedAt;
    private int _partitionsTotal;
    private int _partitionsDone;

    /// <summary>
    /// The ring epoch of the latest ring change for which this node has finished its data transfer; 0 if there is none. Heartbeat responses
    /// report it to the node that leads the ring change.
    /// </summary>
    internal ulong LastTransferredRingEpoch { get; private set; }

    internal TransferProgress Progress
    {
        get
        {
            var total = Volatile.Read(ref _partitionsTotal);
            var done = Volatile.Read(ref _bytesCopied);
            if (total == 0)
            {
                return TransferProgress.None;
            }

            var seconds = Math.Max(0.001, node.Time.GetElapsedTime(Volatile.Read(ref _startedAt)).TotalSeconds);
            var bytesPerSecond = (done - Volatile.Read(ref _bytesCopiedAtStart)) / seconds;
            return new(Volatile.Read(ref _partitionsDone), total, done, bytesPerSecond);
        }
    }

    /// <summary>Counts the partitions that the node has lost with its disk and can still copy from a live replica.</summary>
    internal int CountLostPartitionsToCopy(ClusterView view) => node.Recovery.State is { Transfer.IsRefill: true } state
        ? Enumerable.Range(0, view.Settings.Space.Count)
            .Count(partition => view.IsReplica(node.SelfId, partition) && !state.MayRead(partition) && !copy.HasNoLiveSource(partition))
        : 0;

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                await RunPendingTransferAsync(stopping);
                loop.CompletePass();
            }
            catch (StoreException failure)
            {
                loop.FailPass();
                node.Logger.LogWarning(failure, "Failed to copy a partition; retrying");
                await loop.DelayAsync(RetryDelay, stopping);
            }

            var isIdle = node.Members.Current.ChangingMembers.IsEmpty && !node.Recovery.State.Transfer.IsRefill;
            await loop.IdleAsync(node.Members.Changed.WaitAsync(isIdle ? IdleInterval : PollInterval, stopping));
        }
    }

    private async Task RunPendingTransferAsync(CancellationToken stopping)
    {
        var view = node.Members.Current;
        if (node.Recovery.State.Transfer is { IsRefill: true } refill)
        {
            await RefillAsync(view, refill, stopping);
        }
        else if (MayCopyForRingChange(view))
        {
            await TransferForRingChangeAsync(view, stopping);
        }
        else if (!view.Ring.IsChanging)
        {
            Volatile.Write(ref _partitionsTotal, 0);
            await completion.RepairIncompleteCopiesAsync(view, stopping);
        }
    }

    private async Task RefillAsync(ClusterView view, TransferTask refill, CancellationToken stopping)
    {
        if (_latestRefillTask?.Number != refill.Number)
        {
            _latestRefillTask = (refill.Number, node.Time.GetTimestamp());
        }

        if (node.Time.GetElapsedTime(_latestRefillTask.Value.SeenAt) < DelayBeforeCopyAfterDiskLoss)
        {
            return;
        }

        var owned = Enumerable.Range(0, view.Settings.Space.Count).Where(partition => view.IsReplica(node.SelfId, partition));
        var isCopied = await CopyAsync(view, refill, [.. owned], stopping);
        var isDone = isCopied && await leaveHandoff.PushAfterRefillAsync(view, stopping);
        if (isDone)
        {
            await node.Recovery.SaveTransferAsync(task => task.WithFinished(refill.Number));
            node.Logger.LogInformation("{NodeId} has recovered all its partitions", node.SelfId);
        }
    }

    /// <summary>
    /// Returns whether a ring change is waiting for this node to copy, and the members that are not down have finished their requests that
    /// use an older ring view. Copying earlier could miss an in-flight write that goes to the old owners only.
    /// </summary>
    private bool MayCopyForRingChange(ClusterView view) =>
        view.ChangingMembers.Any(record => record.RingChangePhase == ChangePhase.Copying)
        && LastTransferredRingEpoch != view.RingEpoch
        && barrier.HaveAllFinishedOlderRequests(view);

    /// <summary>
    /// Does this node's share of a ring change's data transfer. It copies the partitions that it gains, and sends the data that it gives up
    /// but that no new owner would copy from it. It then sets <see cref="LastTransferredRingEpoch"/> to report completion. If a step fails,
    /// the next poll retries it.
    /// </summary>
    private async Task TransferForRingChangeAsync(ClusterView view, CancellationToken stopping)
    {
        var task = await node.Recovery.SaveTransferAsync(current => current.WithRingChange(view.ChangingMembers));
        if (task.IsRefill)
        {
            return;
        }

        var hasPulled = await CopyAsync(view, task, view.Ring.ReplicaMoves.PartitionsGainedBy(node.SelfId), stopping);
        if (!hasPulled)
        {
            return;
        }

        var hasPushed = await leaveHandoff.PushAsync(view, stopping);
        if (hasPushed && !await HasHintsForGainedPartitionsAsync(view, stopping))
        {
            LastTransferredRingEpoch = view.RingEpoch;
        }
    }

    /// <summary>
    /// Returns whether this node stores hints for keys that it gains in the ring change, addressed to members that are not down. It must
    /// deliver them before it reports its copying as done. Otherwise its one disk would hold two of a write's W copies: the hint, and the
    /// record that replaces the old owner's copy. Hints that need a replica that is down do not count, because a dead member cannot be
    /// removed until the ring change has ended. During a leave, hints for a member that is down count too, and go to the other replicas.
    /// </summary>
    private async ValueTask<bool> HasHintsForGainedPartitionsAsync(ClusterView view, CancellationToken stopping)
    {
        var gains = view.Ring.ReplicaMoves.PartitionsGainedBy(node.SelfId);
        var isLeave = !HintedHandoff.PartitionsGainedFromLeaver(view, node.SelfId).IsEmpty;
        return !gains.IsEmpty && await hints.HasMatchingHintAsync(
            ownerId => view.MemberIds.Contains(ownerId) && (isLeave || !barrier.IsDown(ownerId)),
            (ownerId, key) => gains.Contains(view.Settings.Space.PartitionOf(key))
                && !HintedHandoff.NeedsDownReplica(view, ownerId, key, barrier.IsDown),
            node.Options.Capacity.MaxRecordsPerPage,
            stopping);
    }

    /// <summary>Copies the partitions that a transfer task has not copied yet, several concurrently.</summary>
    /// <returns>True if all are copied; false if some must be retried, or the ring epoch has changed.</returns>
    private async Task<bool> CopyAsync(
        ClusterView view, TransferTask task, ImmutableArray<int> partitions, CancellationToken stopping)
    {
        var remaining = partitions.Where(partition => !task.CopiedPartitions.Contains(partition)).ToList();
        if (remaining.Count == partitions.Length || Volatile.Read(ref _partitionsTotal) == 0)
        {
            Volatile.Write(ref _startedAt, node.Time.GetTimestamp());
            Volatile.Write(ref _bytesCopiedAtStart, task.SizeBytesDone);
            Volatile.Write(ref _bytesCopied, task.SizeBytesDone);
            node.Logger.Log(
                partitions.IsEmpty ? LogLevel.Debug : LogLevel.Information,
                "{NodeId} is copying {Left} of {Total} partitions", node.SelfId, remaining.Count, partitions.Length);
        }

        Volatile.Write(ref _partitionsDone, partitions.Length - remaining.Count);
        Volatile.Write(ref _partitionsTotal, partitions.Length);
        var failed = false;
        await Workers.ForEachAsync(
            remaining.TakeWhile(_ => node.Members.Current.RingEpoch == view.RingEpoch), node.Options.MaxTransfers, CopyOneAsync);
        if (failed || node.Members.Current.RingEpoch != view.RingEpoch)
        {
            return false;
        }

        // Log only if this call copied something, because the caller repeats the call while it retries its later steps.
        if (remaining.Count > 0)
        {
            node.Logger.LogInformation(
                "{NodeId} copied {Partitions} partitions ({SizeBytes} bytes) in {TookSeconds:0.0} s",
                node.SelfId, partitions.Length, Volatile.Read(ref _bytesCopied),
                node.Time.GetElapsedTime(Volatile.Read(ref _startedAt)).TotalSeconds);
        }

        return true;

        async Task CopyOneAsync(int partition)
        {
            if (await copy.CopyAsync(view, partition, stopping) is not { } copied)
            {
                // Report progress, or the loop would look stalled: a source that is down gets no request, and may
                // have thousands of partitions.
                BackgroundLoop.ReportProgress();
                failed = true;
                await Task.Delay(RetryDelay, node.Time, stopping);
                return;
            }

            await node.Recovery.SaveTransferAsync(current => current.WithSources(partition, copied.Sources));

            // The transfer's total size is extrapolated from the bytes per copied partition, so both counts must advance together.
            var sizeBytesDone = Interlocked.Add(ref _bytesCopied, copied.SizeBytes);
            await node.Recovery.SaveTransferAsync(
                current => current.WithCopied(task.Number, partition, sizeBytesDone), persist: copied.SizeBytes > 0);
            Interlocked.Increment(ref _partitionsDone);
        }
    }
}
