using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that no read returns a value after its expiry, even if some clocks are wrong, and that a value replaced by an expiring write does
/// not reappear. <see cref="SiblingsAreMaximal"/> checks that no value expires early.
/// </summary>
internal sealed class ValuesExpireOnTime : IChecker
{
    /// <summary>The maximum difference between the nodes' estimates of the cluster time.</summary>
    internal const long ClockToleranceMs = 1_500;

    public string? ExcuseFor(CheckedRun run) => run.History.Any(static entry => entry.SetsExpiry) ? null : Excuses.NoExpiry;

    public IEnumerable<string> Check(CheckedRun run) =>
        run.History.Any(static entry => entry.SetsExpiry) ? CheckReads(run).Concat(CheckResurrections(run)) : [];

    private static IEnumerable<string> CheckReads(CheckedRun run)
    {
        foreach (var read in run.History.Where(entry => entry is { IsSuccessfulRead: true, Operation.IsLinearizable: false }))
        {
            foreach (var sibling in read.Result!.Versions.Siblings)
            {
                if (run.Writes[read.Key].Find(sibling.Dot)?.Entry.Operation is WriteKey { ExpiresAtMs: not 0 and var expiresAtMs }
                    && LatestExpiryOf(run, read, expiresAtMs) + ClockToleranceMs + run.MaxClockLagMs
                        < SimulatedClock.UnixMsAt(read.InvokedAt))
                {
                    yield return $"key '{read.Key}': {read} found {sibling.Dot}, which had already expired.";
                }
            }
        }
    }

    /// <summary>
    /// Returns the latest time at which a value may expire, assuming that every TTL renewal of its key that began before the read completed
    /// has taken effect.
    /// </summary>
    private static long LatestExpiryOf(CheckedRun run, HistoryEntry read, long expiresAtMs) => run.History
        .Where(entry => entry.Key == read.Key && entry.InvokedAt <= read.CompletedAt)
        .Select(static entry => entry.Operation is ReadKey { ExtendExpiryToMs: var untilMs } ? untilMs : 0)
        .Append(expiresAtMs).Max();

    private static IEnumerable<string> CheckResurrections(CheckedRun run) =>
        from snapshot in run.Snapshots
        from node in snapshot.Nodes
        from record in node.Records
        from sibling in record.Value.Siblings
        from write in run.Writes[record.Key].Writes
        where write.MayExpire && write.Entry.IsAcknowledgedWrite && write.ReplacesObservedWrite(sibling.Dot)
        select $"key '{record.Key}': {node.NodeId} {snapshot.Moment} holds {sibling.Dot}, which {write} had replaced.";
}
