using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Mirrors;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that no watch event reports a state that never existed: the event's ETag must match a merge of records that were stored before
/// the event arrived. A key may be reported as deleted only after a delete, and as expired only after an expiry.
/// </summary>
internal sealed class EventsAreReal : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Mirrors.Events.Count > 0 ? null : Excuses.NoMirrors;

    public IEnumerable<string> Check(CheckedRun run)
    {
        foreach (var received in run.Mirrors.Events)
        {
            if (ProblemOf(run, received) is { } problem)
            {
                yield return $"{received}, but {problem}.";
            }
        }
    }

    private static string? ProblemOf(CheckedRun run, MirrorEvent received)
    {
        var (key, kind, tag) = received.Change;
        var latestMs = SimulatedClock.UnixMsAt(received.At) + ValuesExpireOnTime.ClockToleranceMs;
        return kind switch
        {
            _ when (kind is ChangeKind.Deleted or ChangeKind.Expired) != (tag is null) => "the kind contradicts the ETag",
            ChangeKind.Deleted when !WasDeleted() && !MayHaveMissedValue() => "the key was never deleted",
            ChangeKind.Expired
                when !run.StoredRecordHistory.VersionsStoredUntil(key, received.At).Any(state => ExpiriesOf(state.Record).Any()) =>
                "no value had expired",
            _ when run.StoredRecordHistory.FindMerge(key, received.At, CanHaveTag) == MergeSearchResult.NotFound =>
                "the key never had that state",
            _ => null,
        };

        bool WasDeleted() =>
            run.History.Any(entry => entry.Key == key && entry.InvokedAt <= received.At && entry.Operation is WriteKey { Value: null })
            || run.OtherDeletes.Any(delete => delete.Key == key && delete.At <= received.At);

        // Returns whether a replica may have missed the expired value, in which case a watch may report the expiry as a delete. Paxos
        // records an expiry as a tombstone, and a replica that never received the value cannot distinguish that tombstone from one of a
        // delete.
        bool MayHaveMissedValue() =>
            run.MirrorGuarantee != MirrorGuarantee.Healthy
                && run.StoredRecordHistory.VersionsStoredUntil(key, received.At).Any(static state => state.Record.IsTombstone);

        bool CanHaveTag(DottedVersionVectorSet record) =>
            ExpiriesOf(record).Prepend(0).Any(ms => RecordTag.Of(record.WithoutExpired(ms)) == tag);

        IEnumerable<long> ExpiriesOf(DottedVersionVectorSet record) =>
            record.Siblings.Select(static sibling => sibling.ExpiresAtMs).Where(ms => ms != 0 && ms <= latestMs);
    }
}
