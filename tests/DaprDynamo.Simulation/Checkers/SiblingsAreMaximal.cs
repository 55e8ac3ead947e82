using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that the siblings of a record are exactly the maximal writes of its causal history: no sibling is superseded by another write in
/// that history, and every write is a sibling unless it was superseded, deleted or has expired. It covers both read responses and records
/// on disk.
/// </summary>
internal sealed class SiblingsAreMaximal : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Writes.ObservedSiblings.Count > 0 ? null : Excuses.NoWrites;

    public IEnumerable<string> Check(CheckedRun run)
    {
        foreach (var entry in run.History.Where(entry => entry.IsSuccessfulRead))
        {
            foreach (var violation in Check(
                run,
                entry.Key,
                entry.Result!.Versions,
                () => $"the response to {entry}",
                SimulatedClock.UnixMsAt(entry.CompletedAt!.Value) + ValuesExpireOnTime.ClockToleranceMs))
            {
                yield return violation;
            }
        }

        foreach (var snapshot in run.Snapshots)
        {
            foreach (var node in snapshot.Nodes)
            {
                foreach (var (key, record) in node.Records)
                {
                    foreach (var violation in Check(run, key, record, () => $"{node.NodeId}'s disk {snapshot.Moment}"))
                    {
                        yield return violation;
                    }
                }
            }
        }
    }

    private static IEnumerable<string> Check(
        CheckedRun run, Key key, DottedVersionVectorSet versions, Func<string> where, long nowMs = long.MaxValue)
    {
        var history = run.Writes[key];
        foreach (var write in history.Writes.Where(write => versions.Context.Contains(write.Dot)))
        {
            var replacement = history.Writes.FirstOrDefault(other => other.Replaces(write.Dot) && versions.Context.Contains(other.Dot));
            var isSibling = versions.Siblings.Any(sibling => sibling.Dot == write.Dot);
            if (isSibling && replacement is not null)
            {
                yield return $"key '{key}': {where()} still has {write}, though it knows of {replacement}; it is {versions}.";
            }
            else if (!isSibling && replacement is null && !history.IsDeleted(write, nowMs) && !IsReplacedByExpired(history, write, nowMs))
            {
                yield return $"key '{key}': {where()} knows of {write} and lacks its value, though nothing replaced it; it is {versions}.";
            }
        }
    }

    /// <summary>
    /// Returns whether a write was replaced by a later write that may have expired. The first write's value is then rightly missing from a
    /// record, even if the record retains no trace of the expired write.
    /// </summary>
    private static bool IsReplacedByExpired(KeyHistory history, KnownWrite write, long nowMs) =>
        history.Writes.Any(other => other.Replaces(write.Dot) && other.MayHaveExpiredBy(nowMs));
}
