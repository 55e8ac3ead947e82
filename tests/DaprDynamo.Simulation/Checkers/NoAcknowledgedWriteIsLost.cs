namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks durability: after convergence, every primary replica holds the value of each acknowledged write, unless the value was deleted,
/// has expired or was superseded. The replica's causal context must cover the write's dot, unless the key's tombstone may have been reaped.
/// </summary>
internal sealed class NoAcknowledgedWriteIsLost : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.History.Any(static entry => entry.IsAcknowledgedWrite) ? null : Excuses.NoWrites;

    public IEnumerable<string> Check(CheckedRun run) =>
        from snapshot in run.Snapshots
        from history in run.Writes.Keys
        from write in history.Value.Writes
        where write.Entry.IsAcknowledgedWrite && run.Restored?.HasErased(write) != true
        from violation in Check(run, snapshot, history.Value, write)
        select violation;

    private static IEnumerable<string> Check(CheckedRun run, ClusterSnapshot snapshot, KeyHistory history, KnownWrite write)
    {
        var primaries = run.PrimariesOf(write.Key).Select(nodeId => snapshot.Nodes.FirstOrDefault(node => node.NodeId == nodeId))
            .OfType<NodeSnapshot>().ToList();
        var storedDots = primaries.SelectMany(node => node.RecordOf(write.Key).Siblings).Select(sibling => sibling.Dot).ToHashSet();

        // A write that a restore has erased still supersedes others, through the causal contexts that clients hold.
        var mayBeGone = history.MayBeMissing(
            write, dot => storedDots.Contains(dot) || run.Restored?.HasErased(history.Find(dot)!) == true);
        foreach (var node in primaries)
        {
            var record = node.RecordOf(write.Key);
            var isStored = record.Siblings.Any(sibling => sibling.Dot == write.Dot);
            if (!isStored && !mayBeGone)
            {
                yield return $"key '{write.Key}': {node.NodeId} {snapshot.Moment} has lost the acknowledged {write}; it holds {record}.";
            }
            else if (!record.Context.Contains(write.Dot) && !history.MayBeRemoved)
            {
                yield return $"key '{write.Key}': {node.NodeId} {snapshot.Moment} does not know of the acknowledged {write}; "
                    + $"it holds {record}.";
            }
        }
    }
}
