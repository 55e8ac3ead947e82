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
/// all expired is treated as a tombstone. A key's first replica reaps it on behalf of all replicas. About ten times per grace period, a
/// sweep reads the due records from the store's index, including those that earlier sweeps could not reap.
/// <para>
/// Reaping pauses while the ring changes, or while any member is unreachable, because that member may hold an old value. The local wall
/// clock decides only when reaping is attempted, so a wrong clock cannot make reaping unsafe.
/// </para>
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
    private readonly TimeSpan _sweepInterval =
        TimeSpan.FromMilliseconds(Math.Clamp(node.Options.TombstoneGraceMs / 10, 1_000, 10 * 60_000));

    private readonly ReapingRound _round = new(node, replicas, detector, localResponder);
    private readonly DueRecordFinder _dueRecords = new(node, records);
    private readonly UnusedRegisterScanner _registerScanner = new(node, records, registers);
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private volatile ImmutableDictionary<ReapDelayReason, int> _delayedInLastSweep = [];
    private volatile int _inFlightTombstoneCount;

    /// <summary>Counts the tombstones that this node has yet to reap, grouped by what delayed them in the last sweep.</summary>
    internal PendingTombstones CountPending()
    {
        var total = _dueRecords.CountReapable();
        var delayed = _delayedInLastSweep;
        var inFlight = _inFlightTombstoneCount;
        return new(
            InGrace: (int)Math.Clamp(total - delayed.Values.Sum() - inFlight, 0, int.MaxValue),
            MemberUnreachable: delayed.GetValueOrDefault(ReapDelayReason.MemberUnreachable),
            ReplicaDiffers: delayed.GetValueOrDefault(ReapDelayReason.ReplicaDiffers),
            HintPending: delayed.GetValueOrDefault(ReapDelayReason.HintPending),
            MemberBusy: delayed.GetValueOrDefault(ReapDelayReason.MemberBusy),
            InFlight: inFlight);
    }

    internal async Task RunAsync(CancellationToken stopping)
    {
        var nextSweep = Deadline.After(TimeSpan.Zero, node.Time);
        var wasPaused = false;
        while (true)
        {
            var view = node.Members.Current;
            fences.DropExpired();

            // Sweep when a pause ends, to catch up, and when it begins, to count what it delays.
            var isPaused = !CanReap(view);
            try
            {
                if (IsRingStable(view) && (isPaused != wasPaused || nextSweep.HasPassed(node.Time)))
                {
                    wasPaused = isPaused;
                    nextSweep = Deadline.After(_sweepInterval, node.Time);
                    await SweepAsync(view, stopping);
                }

                if (CanReap(view))
                {
                    await _registerScanner.ScanDuePartitionsAsync(view, keys => _round.RunAsync(view, [.. keys]), stopping);
                }
            }
            catch (StoreBusyException)
            {
                // The store is overloaded or is building its index. The next sweep finds the same keys.
            }
            catch (StoreException failure)
            {
                node.Logger.LogWarning(failure, "Failed to reap tombstones; retrying");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), node.Time, stopping);
        }
    }

    // During a ring change, old versions may be in transit to new owners that a reaping round would not ask.
    private bool IsRingStable(ClusterView view) =>
        node.Members.Current is { Ring.IsChanging: false } current && current.RingEpoch == view.RingEpoch;

    private bool CanReap(ClusterView view) => IsRingStable(view) && !view.MemberIds.Any(detector.IsSuspect);

    private async Task SweepAsync(ClusterView view, CancellationToken stopping)
    {
        var delayed = ImmutableDictionary<ReapDelayReason, int>.Empty;
        await foreach (var keys in _dueRecords.FindKeysAsync(view, stopping).Chunk(node.Options.Capacity.MaxTombstonesPerMessage))
        {
            if (!IsRingStable(view))
            {
                break;
            }

            var reasons = CanReap(view)
                ? await ReapAsync(view, keys, stopping)
                : Enumerable.Repeat(ReapDelayReason.MemberUnreachable, keys.Length);
            foreach (var (reason, count) in reasons.CountBy(static reason => reason))
            {
                delayed = delayed.SetItem(reason, delayed.GetValueOrDefault(reason) + count);
            }
        }

        _delayedInLastSweep = delayed;
    }

    /// <summary>Reaps those of the keys that are still due; they may have been written since the index was read.</summary>
    /// <returns>One reason for each key that must wait for the next sweep.</returns>
    private async Task<List<ReapDelayReason>> ReapAsync(ClusterView view, Key[] keys, CancellationToken stopping)
    {
        var started = node.Time.GetTimestamp();
        var reasons = new List<ReapDelayReason>();
        var tombstones = new List<Tombstone>();
        var sizeBytes = 0L;
        foreach (var key in keys.Distinct())
        {
            try
            {
                if (await records.ReadAsync(key, stopping) is { } record && _dueRecords.Grace.HasPassedFor(record))
                {
                    tombstones.Add(new(key, record.Versions.WithoutValues()));
                    sizeBytes += record.Versions.ValuesSizeBytes;
                }
            }
            catch (StoreException)
            {
                reasons.Add(ReapDelayReason.ReplicaDiffers);
            }

            // The replicas load all records of a round concurrently, including their expired values.
            if (sizeBytes >= IRecordStore.MaxPageSizeBytes)
            {
                reasons.AddRange(await RunRoundAsync(view, [.. tombstones]));
                tombstones.Clear();
                sizeBytes = 0;
            }
        }

        reasons.AddRange(await RunRoundAsync(view, [.. tombstones]));
        await _throttle.PauseAfterStepAsync(started, stopping);
        await WaitForFreeFencesAsync(stopping);
        return reasons;
    }

    private async Task<IEnumerable<ReapDelayReason>> RunRoundAsync(ClusterView view, ImmutableArray<Tombstone> tombstones)
    {
        _inFlightTombstoneCount = tombstones.Length;
        try
        {
            var delayed = tombstones.IsEmpty ? [] : await _round.RunAsync(view, tombstones);
            return delayed.Select(static tombstone => tombstone.Reason);
        }
        finally
        {
            _inFlightTombstoneCount = 0;
        }
    }

    /// <summary>
    /// Slows a long sweep to the rate at which fences expire. All members hold the same fences, and would otherwise reject the rest of the
    /// sweep. After the wait, the sweep continues even if other members have taken the freed capacity.
    /// </summary>
    private async Task WaitForFreeFencesAsync(CancellationToken stopping)
    {
        var deadline = Deadline.After(fences.Lifetime, node.Time);
        fences.DropExpired();
        while (fences.IsFull && !deadline.HasPassed(node.Time))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), node.Time, stopping);
            fences.DropExpired();
        }
    }
}
