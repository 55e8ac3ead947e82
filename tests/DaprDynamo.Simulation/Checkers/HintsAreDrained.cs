namespace DaprDynamo.Simulation.Checkers;

/// <summary>Checks that all hints have been delivered once the cluster has converged.</summary>
internal sealed class HintsAreDrained : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Snapshots.Count > 0 ? null : Excuses.NotConverged;

    public IEnumerable<string> Check(CheckedRun run) => run.Snapshots.SelectMany(Check);

    internal static IEnumerable<string> Check(ClusterSnapshot snapshot) =>
        from node in snapshot.Nodes
        from hint in node.Hints
        select $"key '{hint.Key}': {node.NodeId} {snapshot.Moment} still holds the hint {hint.Versions} for {hint.OwnerId}.";
}
