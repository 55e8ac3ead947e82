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
/// Reaps the tombstones whose grace period has passed, in batches (see <see cref="ReapingRound"/>). A record whose values have all expired
/// is treated as a tombstone. A key's first replica reaps it on behalf of all replicas. About ten times per grace period, a sweep reads the
/// due records from the store's index, including those that earlier sweeps could not reap. While a member is low on space, deleted
/// keys wait only as long as the protocol needs, and sweeps are more frequent.
/// <para>
/// Reaping pauses while the ring changes, or while any member is unreachable, because that member may hold an old value.
/// <see cref="ExpiredValueDropper"/> frees most of the space meanwhile. The local wall clock decides only when reaping is attempted, so a
/// wrong clock cannot make reaping unsafe.
/// </para>
/// </summary>
internal sealed class TombstoneReaper(
    NodeContext node,
    LocalRecords records,
    RegisterStore registers,
    ReplicaClient replicas,
    FailureDetector detector,
    PeerStatusTable statuses,
    ReportExchange reports,
    TombstoneResponder localResponder)
{
    /// <summary>How much longer than the quiet period the cutoff can lie back. Members would object to any younger record.</summary>
    private const int CutoffLagSteps = 4;

    private readonly ReapingCutoff _cutoff = new(node, statuses);
    private readonly SweepPace _pace = new(node.Time, node.Options);
    private readonly DueRecordFinder _dueRecords = new(node, records);
    private readonly RecordGroups _groups = new(records);
    private readonly UnusedRegisterScanner _registerScanner = new(node, records, registers);
    private volatile ImmutableDictionary<DelayedTombstone, int> _delayedInLastSweep = [];
    private volatile int _inFlightTombstoneCount;
    private bool _isUrgent;

    /// <summary>Counts the tombstones that this node has yet to reap, grouped by what delayed them in the last sweep.</summary>
    internal PendingTombstones CountPending()
    {
        var total = OwnedPartitionsOf(node.Members.Current).Sum(partition => records.Index.SummaryOf(partition)?.ReapableCount ?? 0);
        var delayed = _delayedInLastSweep;
        var inFlight = _inFlightTombstoneCount;
        return new(
            InGrace: (int)Math.Clamp(total - delayed.Values.Sum() - inFlight, 0, int.MaxValue),
            MemberUnreachable: CountOf(ReapDelayReason.MemberUnreachable),
            ReplicaDiffers: CountOf(ReapDelayReason.ReplicaDiffers),
            HintPending: CountOf(ReapDelayReason.HintPending),
            MemberBusy: CountOf(ReapDelayReason.MemberBusy),
            InFlight: inFlight);

        int CountOf(ReapDelayReason reason) => delayed.Where(pair => pair.Key.Reason == reason).Sum(static pair => pair.Value);
    }

    /// <summary>Counts the due tombstones that a member held up in the last sweep.</summary>
    internal int CountHeldUpBy(string memberId) =>
        _delayedInLastSweep.Where(pair => pair.Key.MemberId == memberId).Sum(static pair => pair.Value);

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var wasPaused = false;
        while (true)
        {
            var view = node.Members.Current;
            _cutoff.Advance(view);
            if (view.Ring.IsChanging)
            {
                // No sweep updates the counts during a ring change, which can take hours. They must not keep naming a member that is back.
                var outdated = _delayedInLastSweep.Keys.Where(delay => !detector.IsSuspect(delay.MemberId));
                _delayedInLastSweep = _delayedInLastSweep.RemoveRange(outdated);
            }

            // Sweep when a pause ends, to catch up, and when it begins, to count what it delays.
            var round = PrepareRound(view);
            var isUrgent = node.Options.ReapsEarlyForSpace && reports.IsAnyMemberLowOnSpace;
            var isPaused = round is null;
            try
            {
                if (IsRingStable(view) && (isPaused != wasPaused || isUrgent != _isUrgent || _pace.IsSweepDue))
                {
                    wasPaused = isPaused;
                    _isUrgent = isUrgent;
                    _pace.StartSweep(ReadGracePeriod().DeletionMs);
                    await SweepAsync(view, stopping);
                    round = PrepareRound(view);
                }

                if (round is not null)
                {
                    await _registerScanner.ScanDuePartitionsAsync(view, keys => round.RunAsync([.. keys]), stopping);
                }

                loop.CompletePass();
            }
            catch (StoreBusyException)
            {
                // The store is overloaded or is building its index. The next sweep finds the same keys.
            }
            catch (StoreException failure)
            {
                loop.FailPass();
                node.Logger.LogWarning(failure, "Failed to reap tombstones; retrying");
            }

            await loop.DelayAsync(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), stopping);
        }
    }

    private GracePeriod ReadGracePeriod()
    {
        var untilQuietMs = (long)(node.Options.QuietPeriod + (CutoffLagSteps * node.Options.QuietPeriodStep)).TotalMilliseconds;
        return new(
            Math.Max(_isUrgent ? 0 : node.Options.TombstoneGraceMs, untilQuietMs),
            Math.Max(node.Options.TombstoneGraceMs, untilQuietMs),
            node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            node.ClusterTime.Read() is { IsKnown: true } now ? now.UnixTimeMs : null);
    }

    /// <summary>While a first replica is unreachable, nothing is reaped, but the next one counts its tombstones.</summary>
    private IEnumerable<int> OwnedPartitionsOf(ClusterView view) => Enumerable.Range(0, node.Space.Count).Where(partition =>
        view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.FirstOrDefault(nodeId => !detector.IsSuspect(nodeId)) == node.SelfId);

    // During a ring change, old versions may be in transit to new owners that a reaping round would not ask.
    private bool IsRingStable(ClusterView view) =>
        node.Members.Current is { Ring.IsChanging: false } current && current.RingEpoch == view.RingEpoch;

    /// <returns>Null while reaping is paused.</returns>
    private ReapingRound? PrepareRound(ClusterView view)
    {
        var cutoffs = _cutoff.Find(view);
        var isPaused = !IsRingStable(view) || view.MemberIds.Any(detector.IsSuspect);
        return isPaused || cutoffs is null ? null : new(node, replicas, detector, localResponder, view, cutoffs);
    }

    private DelayedTombstone ExplainPause(ClusterView view) => view.MemberIds.FirstOrDefault(detector.IsSuspect) is { } suspectId
        ? new(ReapDelayReason.MemberUnreachable, suspectId)
        : new(ReapDelayReason.MemberBusy, _cutoff.RestartedMemberId ?? node.SelfId);

    private async Task SweepAsync(ClusterView view, CancellationToken stopping)
    {
        var tally = new SweepTally();
        var dueKeys = _dueRecords.FindReapableKeysAsync(OwnedPartitionsOf(view), ReadGracePeriod, stopping);
        await foreach (var step in _pace.SplitIntoStepsAsync(dueKeys).TakeWhile(_ => IsRingStable(view)))
        {
            var started = node.Time.GetTimestamp();
            _cutoff.Advance(view);
            var keys = tally.SkipBusy(step);
            var delays = PrepareRound(view) is { } round
                ? await ReapAsync(round, keys.Select(static due => due.Key))
                : [.. Enumerable.Repeat(ExplainPause(view), keys.Count)];
            tally.AddStep(keys, delays);
            await _pace.PauseAfterStepAsync(started, hasProgressed: delays.Count < keys.Count, stopping);
        }

        // A ring change cuts the sweep short, and none follows until it ends, so keep the counts of the last complete sweep.
        if (IsRingStable(view))
        {
            _delayedInLastSweep = tally.Delayed;
        }

        if (tally.HasMetBusyMember)
        {
            _pace.RetryWithin(node.Options.QuietPeriod);
        }

        if (!tally.HasProgressed)
        {
            _pace.Rest();
        }
    }

    /// <summary>Reaps those of the keys that are still due; they may have been written since the index was read.</summary>
    /// <returns>One entry for each key that must wait for the next sweep.</returns>
    private async Task<List<DelayedTombstone>> ReapAsync(ReapingRound round, IEnumerable<Key> keys)
    {
        var delays = new List<DelayedTombstone>();
        await foreach (var group in _groups.ReadAsync(keys.Distinct(), static key => key))
        {
            // The index listed the key a moment ago, and only this node removes it, so a missing record is an unreadable one.
            var unreadable = group.Where(static stored => stored.Record is null);
            delays.AddRange(unreadable.Select(_ => new DelayedTombstone(ReapDelayReason.ReplicaDiffers, node.SelfId)));
            var grace = ReadGracePeriod();
            ImmutableArray<Tombstone> tombstones =
            [
                .. group.Where(stored => stored.Record is not null && grace.HasPassedFor(stored.Record))
                    .Select(static stored => new Tombstone(stored.Item, stored.Record!.Versions.WithoutValues())),
            ];
            _inFlightTombstoneCount = tombstones.Length;
            try
            {
                delays.AddRange(tombstones.IsEmpty ? [] : await round.RunAsync(tombstones));
            }
            finally
            {
                _inFlightTombstoneCount = 0;
            }
        }

        return delays;
    }
}
