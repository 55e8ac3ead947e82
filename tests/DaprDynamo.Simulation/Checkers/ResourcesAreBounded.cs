namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks for unbounded growth and leaks. The size of each record (its siblings, and the actors and counter gaps in its causal context)
/// must be bounded by the number of writes issued. An idle node may have only its periodic timers pending, and a stopped node nothing.
/// </summary>
internal sealed class ResourcesAreBounded : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.IdleNodes.Count > 0 ? null : Excuses.NotConverged;

    public IEnumerable<string> Check(CheckedRun run) => CheckContexts(run).Concat(CheckPendingWork(run));

    private static IEnumerable<string> CheckContexts(CheckedRun run)
    {
        // A proposer gives each write a dot of its own actor, even a delete.
        var begun = run.History.Where(entry => entry.Value is not null || entry.MayBeProposersWrite).GroupBy(entry => entry.Key)
            .ToDictionary(group => group.Key, group => group.Count());
        foreach (var snapshot in run.Snapshots)
        {
            foreach (var node in snapshot.Nodes)
            {
                foreach (var (key, record) in node.Records)
                {
                    // Count the deletes and expiries, because after each one, every node may add one more actor (writer ID) to the key's
                    // causal context. A node allocates an actor when it first coordinates a write of the key, and a new one whenever it has
                    // dropped the record: after reaping the tombstone, after losing its disk or, on a fallback node, after every handoff.
                    var deletes = run.Writes[key].Deletes.Count + run.Writes[key].Writes.Count(static write => write.MayExpire);
                    // Allow each node two actors (writer IDs in the causal context) if the key has linearizable writes, which use a
                    // separate actor. A node also needs a new actor when its data gets a new identity (storage generation), or when it
                    // gives up a ring partition and later regains it.
                    var maxOfNode = run.History.Any(entry => entry.MayBeProposersWrite && entry.Key == key) ? 2 : 1;
                    var maxActors = run.UsesStrictQuorums && run.RingChangeCount == 0
                        ? Math.Min(
                            begun.GetValueOrDefault(key),
                            maxOfNode * ((snapshot.Nodes.Count * (1 + deletes)) + run.DisksReplaced + run.StorageGenerationsStarted))
                        : begun.GetValueOrDefault(key);
                    var actors = record.Context.Ranges.Select(range => range.Actor).Distinct().Count();
                    if (actors > maxActors)
                    {
                        yield return $"key '{key}': {node.NodeId} {snapshot.Moment} knows of more than {maxActors} actors: "
                            + $"{record.Context}.";
                    }

                    if (record.Context.Ranges.Length - actors + record.Siblings.Length > 2 * begun.GetValueOrDefault(key))
                    {
                        yield return $"key '{key}': {node.NodeId} {snapshot.Moment} holds more than was written: {record}.";
                    }
                }
            }
        }
    }

    private static IEnumerable<string> CheckPendingWork(CheckedRun run)
    {
        foreach (var node in run.IdleNodes)
        {
            if (node.HasBackgroundWork)
            {
                yield return $"{node.NodeId} has work in the background that does not end.";
            }

            if (node.PendingEvents > run.MaxIdleEvents)
            {
                yield return $"{node.NodeId} idles with {node.PendingEvents} timers and completions pending, "
                    + $"more than {run.MaxIdleEvents}.";
            }
        }

        foreach (var node in run.StoppedNodes.Where(node => node.PendingEvents > 0))
        {
            yield return $"{node.NodeId} has stopped and left {node.PendingEvents} timers and completions behind.";
        }

        if (run.MessagesInFlight > 0)
        {
            yield return $"{run.MessagesInFlight} messages are in flight after the cluster has stopped.";
        }
    }

}
