namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks that deleted values are not resurrected: no record, hint or final read contains a value that an acknowledged delete covers. It is
/// checked after convergence, and again after tombstones may have been reaped and the last delayed message has arrived.
/// </summary>
internal sealed class DeletedDataStaysDeleted : IChecker
{
    internal const string Auditor = "auditor";

    public string? ExcuseFor(CheckedRun run) => run.History.Any(static entry => entry.IsAcknowledgedDelete) ? null : Excuses.NoDeletes;

    public IEnumerable<string> Check(CheckedRun run)
    {
        foreach (var entry in run.History.Where(entry => entry.IsAcknowledgedDelete))
        {
            var deleted = entry.SentContext ?? entry.Result!.CausalContext;
            foreach (var seen in ObservedAfterConvergence(run).Where(seen => seen.Key == entry.Key && deleted.Contains(seen.Sibling.Dot)))
            {
                if (run.Restored?.HasUndone(entry, seen.Sibling.Dot) != true)
                {
                    yield return $"key '{entry.Key}': {seen.Sibling.Dot} is back in {seen.Where}, though {entry} deleted {deleted}.";
                }
            }
        }
    }

    private static IEnumerable<ObservedSibling> ObservedAfterConvergence(CheckedRun run)
    {
        // Check only the final verification reads, which a dedicated client (the auditor) makes after the replicas have converged. An
        // ordinary client may read before a delete has reached all replicas. With sloppy quorums, also skip verification reads that began
        // while messages were still in flight: two fallback nodes may serve such a read, and one of them may just have received a delayed
        // hint with the deleted value.
        foreach (var entry in run.History.Where(
            entry =>
                entry.Client == Auditor && entry.IsSuccessfulRead && (run.UsesStrictQuorums || entry.InvokedAt >= run.NetworkQuietSince)))
        {
            foreach (var sibling in entry.Result!.Versions.Siblings)
            {
                yield return new(entry.Key, sibling, $"the response to {entry}");
            }
        }

        foreach (var seen in WriteIndex.Of([], run.Snapshots, run.Registers).ObservedSiblings)
        {
            yield return seen;
        }
    }
}
