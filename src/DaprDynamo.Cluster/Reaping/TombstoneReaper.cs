using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Reaps the tombstones whose grace period has passed, in throttled batches (see <see cref="ReapingRound"/>). A record whose values have
/// all expired is treated as a tombstone. A key's first replica reaps it on behalf of all replicas. Reaping pauses while the ring changes,
/// or while any member is unreachable, because that member may hold an old value. The local wall clock decides only when reaping is
/// attempted, so a wrong clock cannot make reaping unsafe.
/// </summary>
internal sealed class TombstoneReaper(
    NodeContext node,
    LocalRecords records,
    RegisterStore registers,
    TombstoneFences fences,
    ReplicaClient replicas,
    FailureDetector detector,
    TombstoneResponder localResponder)
{
    private readonly TombstoneQueue _queue = records.Tombstones;
    private readonly ReapingRound _round = new(node, replicas, detector, localResponder);
    private readonly UnusedRegisterScanner _registerScanner = new(node, records, registers);
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private int _inFlightTombstoneCount;

    /// <summary>Counts the tombstones that this node has yet to reap, grouped by what delays them.</summary>
    internal PendingTombstones CountPending()
    {
        var isAnySuspect = IsAnyMemberSuspect(node.Members.Current);
        var grace = _queue.CountDelayedBy(ReapDelayReason.GracePeriod);
        return new(
            InGrace: isAnySuspect ? grace.Later : grace.Due + grace.Later,
            MemberUnreachable: (isAnySuspect ? grace.Due : 0) + SumOf(ReapDelayReason.MemberUnreachable),
            ReplicaDiffers: SumOf(ReapDelayReason.ReplicaDiffers),
            HintPending: SumOf(ReapDelayReason.HintPending),
            MemberBusy: SumOf(ReapDelayReason.MemberBusy),
            InFlight: Volatile.Read(ref _inFlightTombstoneCount));

        int SumOf(ReapDelayReason wait)
        {
            var (due, later) = _queue.CountDelayedBy(wait);
            return due + later;
        }
    }

    internal async Task RunAsync(CancellationToken stopping)
    {
        ulong? servedEpoch = null;
        while (true)
        {
            var view = node.Members.Current;
            fences.DropExpired();
            if (view.RingEpoch != servedEpoch)
            {
                _queue.SetOwnedPartitions(partition => IsResponsibleFor(view, partition));
                servedEpoch = view.RingEpoch;
            }

            try
            {
                // Reap only while the ring is stable and all members respond. During a ring change, old versions may be in transit to new
                // owners that a reaping round would not ask.
                if (!view.Ring.IsChanging && !IsAnyMemberSuspect(view))
                {
                    var hadWork = await ReapDueAsync(view, stopping);
                    if (hadWork)
                    {
                        continue;
                    }

                    // No tombstone is due for reaping, so use the time to delete the unused Paxos state (registers) of keys without a
                    // record. Failures are ignored, because the next scan finds the same keys again.
                    await _registerScanner.ScanDuePartitionsAsync(view, keys => _round.RunAsync(view, [.. keys]), stopping);
                }
            }
            catch (StoreException failure)
            {
                node.Logger.LogWarning(failure, "Failed to reap tombstones; retrying");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), node.Time, stopping);
        }
    }

    private bool IsResponsibleFor(ClusterView view, int partition) =>
        view.ReadPlacement.PreferenceListOf(partition).ReplicaIds is [var first, ..] && first == node.SelfId;

    private bool IsAnyMemberSuspect(ClusterView view) => view.MemberIds.Any(detector.IsSuspect);

    /// <summary>
    /// Reaps one batch of queued tombstones that are due. If none is due, scans one partition for tombstones that are missing from the
    /// queue.
    /// </summary>
    /// <returns>False if there was nothing to reap or scan.</returns>
    private async Task<bool> ReapDueAsync(ClusterView view, CancellationToken stopping)
    {
        var keys = _queue.TakeDue(node.Options.Capacity.MaxTombstonesPerMessage);
        if (keys.Count > 0)
        {
            await ReapAsync(view, await SelectStillReapableAsync(view, keys.Distinct(), stopping), stopping);
            return true;
        }

        var unlisted = _queue.TakePartitionToScan();
        if (unlisted is not { } partition)
        {
            return false;
        }

        await ScanPartitionAsync(view, partition, stopping);
        return true;
    }

    /// <summary>
    /// Reads the queued keys again, and returns those that are still deleted or expired and whose grace period has passed.
    /// </summary>
    private async Task<ImmutableArray<Tombstone>> SelectStillReapableAsync(
        ClusterView view, IEnumerable<Key> keys, CancellationToken stopping)
    {
        var due = ImmutableArray.CreateBuilder<Tombstone>();
        foreach (var key in keys.Where(key => IsResponsibleFor(view, view.Settings.Space.PartitionOf(key))))
        {
            try
            {
                if (await records.ReadAsync(key, stopping) is { NeedsReaping: true } record)
                {
                    AddIfDueOrRequeue(due, key, record);
                }
            }
            catch (StoreException)
            {
                // The record is unreadable. Retry later, when it may have been repaired.
                _queue.ScheduleRetry(key, ReapDelayReason.ReplicaDiffers);
            }
        }

        return due.ToImmutable();
    }

    private void AddIfDueOrRequeue(ImmutableArray<Tombstone>.Builder due, Key key, StoredRecord record)
    {
        if (_queue.IsDueForReaping(record))
        {
            due.Add(new Tombstone(key, record.Versions.WithoutValues()));
        }
        else
        {
            _queue.Add(key, record);
        }
    }

    /// <summary>
    /// Scans a partition and reaps its due tombstones. This is needed when they did not fit in the queue, or when another member was
    /// responsible for the partition until recently.
    /// </summary>
    private async Task ScanPartitionAsync(ClusterView view, int partition, CancellationToken stopping)
    {
        var due = ImmutableArray.CreateBuilder<Tombstone>();
        await foreach (var page in records.ScanAsync(partition, _throttle, stopping))
        {
            foreach (var (key, record) in page.Where(static pair => pair.Value.NeedsReaping))
            {
                AddIfDueOrRequeue(due, key, record);
            }

            if (due.Count >= node.Options.Capacity.MaxTombstonesPerMessage)
            {
                await ReapAsync(view, due.DrainToImmutable(), stopping);
            }
        }

        await ReapAsync(view, due.DrainToImmutable(), stopping);
    }

    private async Task ReapAsync(ClusterView view, ImmutableArray<Tombstone> tombstones, CancellationToken stopping)
    {
        if (tombstones.IsEmpty)
        {
            return;
        }

        var started = node.Time.GetTimestamp();
        IReadOnlyList<DelayedTombstone> delayed =
            [.. tombstones.Select(static tombstone => new DelayedTombstone(tombstone.Key, ReapDelayReason.MemberBusy))];
        Volatile.Write(ref _inFlightTombstoneCount, tombstones.Length);
        try
        {
            delayed = await _round.RunAsync(view, tombstones);
        }
        finally
        {
            // Queue the delayed tombstones for a retry. If the reaping round threw an exception, that includes the whole batch.
            Volatile.Write(ref _inFlightTombstoneCount, 0);
            foreach (var (key, reason) in delayed)
            {
                _queue.ScheduleRetry(key, reason);
            }
        }

        await _throttle.PauseAfterStepAsync(started, stopping);
    }
}
