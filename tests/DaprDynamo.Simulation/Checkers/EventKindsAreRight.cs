using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks the watch events of runs without faults. An event's kind (created or updated) must agree with whether the watching client already
/// had the key. Only a write or an expiry may cause an event; a TTL renewal may not. The first seconds of a stream are not checked, because
/// a resumed stream can repeat an event with a different kind.
/// </summary>
internal sealed class EventKindsAreRight : IChecker
{
    /// <summary>The maximum time between a change to a key and the last watch event that reports it.</summary>
    private static readonly TimeSpan MaxEventDelay = TimeSpan.FromSeconds(4);

    public string? ExcuseFor(CheckedRun run) => run switch
    {
        { Mirrors.Events.Count: 0 } => Excuses.NoMirrors,
        { MirrorGuarantee: not MirrorGuarantee.Healthy } => Excuses.OtherFaults,
        _ => null,
    };

    public IEnumerable<string> Check(CheckedRun run) =>
        from received in run.MirrorGuarantee == MirrorGuarantee.Healthy ? run.Mirrors.Events : []
        where received.SteadyFor > MaxEventDelay
        let problem = ProblemOf(run, received)
        where problem is not null
        select $"{received}, but {problem}.";

    private static string? ProblemOf(CheckedRun run, MirrorEvent received) => received.Change switch
    {
        { Tag: var tag } when tag == received.Before.Tag && !MayBeDuplicateEvent(run, received) => "nothing had changed",
        { Kind: ChangeKind.Updated } when received.Before.Tag is null => "the mirror lacked the key",
        { Kind: ChangeKind.Created } when received.Before.Tag is not null && !WasAbsentRecently(run, received) => "the key had a value",
        _ => null,
    };

    private static bool MayBeDuplicateEvent(CheckedRun run, MirrorEvent received) =>
        WasWrittenRecently(run, received) || WasRenewedJustBeforeExpiry(run, received) || MayComeFromLaggingReplica(run, received)
        || WasHintedRecently(run, received);

    /// <summary>
    /// Returns whether a fallback has just stored the event's values as a hint. It does not know the key's earlier state, so it logs a
    /// change even for a write that has changed nothing, such as a delete with an outdated context.
    /// </summary>
    private static bool WasHintedRecently(CheckedRun run, MirrorEvent received) =>
        run.StoredRecordHistory.HintsStoredBetween(received.Change.Key, received.At - MaxEventDelay, received.At)
            .Any(hint => hint.IsLive && RecordTag.Of(hint) == received.Change.Tag);

    /// <summary>
    /// Returns whether a duplicate watch event may have been caused by a lagging replica that caught up. That is assumed if the values with
    /// the event's ETag were stored with more than one causal context. A replica logs a change whenever its causal context grows, even if
    /// its values stay the same, because a client may have seen the superseded writes as siblings.
    /// </summary>
    private static bool MayComeFromLaggingReplica(
        CheckedRun run, MirrorEvent received) => run.StoredRecordHistory.VersionsStoredUntil(received.Change.Key, received.At)
        .Where(state => state.Record.IsLive && RecordTag.Of(state.Record) == received.Change.Tag)
        .Select(static state => state.Record.Context).Distinct().Count() > 1;

    /// <summary>
    /// Returns whether the key was written shortly before the watch event. An event with an unchanged ETag is then legitimate, because the
    /// newly written value may already have been removed again.
    /// </summary>
    private static bool WasWrittenRecently(CheckedRun run, MirrorEvent received)
    {
        var earlier = MergeUntil(run, received, received.At - MaxEventDelay).Context;
        return !earlier.Descends(MergeUntil(run, received, received.At).Context);
    }

    /// <summary>
    /// Returns whether the key's TTL was recently renewed at the last moment before its expiry. Such a renewal causes an event, because
    /// another node may already have reported the value as expired.
    /// </summary>
    private static bool WasRenewedJustBeforeExpiry(CheckedRun run, MirrorEvent received)
    {
        var values = run.StoredRecordHistory.VersionsStoredUntil(received.Change.Key, received.At)
            .SelectMany(static state => state.Record.Siblings.Select(sibling => (state.At, sibling.Dot, sibling.ExpiresAtMs))).ToList();
        return values.Where(renewed => renewed.At > received.At - MaxEventDelay).Any(renewed => values.Exists(old => old.Dot == renewed.Dot
            && old.ExpiresAtMs < Math.Min(renewed.ExpiresAtMs, SimulatedClock.UnixMsAt(renewed.At) + ValuesExpireOnTime.ClockToleranceMs)));
    }

    /// <summary>
    /// Returns whether the key had no value shortly before a watch event. A "created" event is then valid even if the client still has the
    /// key, because the key's removal and its next write may have been reported as one event.
    /// </summary>
    private static bool WasAbsentRecently(CheckedRun run, MirrorEvent received)
    {
        var since = received.At - MaxEventDelay;
        return run.StoredRecordHistory.VersionsStoredUntil(received.Change.Key, received.At)
            .Where(state => state.At > since).Select(static state => state.Record)
            .Append(MergeUntil(run, received, since))
            .Any(record => !record.WithoutExpired(SimulatedClock.UnixMsAt(received.At) + ValuesExpireOnTime.ClockToleranceMs).IsLive);
    }

    private static DottedVersionVectorSet MergeUntil(CheckedRun run, MirrorEvent received, TimeSpan time) =>
        run.StoredRecordHistory.VersionsStoredUntil(received.Change.Key, time).Aggregate(
            DottedVersionVectorSet.Empty, static (all, state) => all.Merge(state.Record));
}
