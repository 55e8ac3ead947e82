namespace DaprDynamo.Simulation.Faults;

/// <summary>How a run restores data directories from snapshots.</summary>
/// <param name="Nodes">The number of nodes that are restored.</param>
/// <param name="NodesWithFlag">How many of them start with <c>IsRestored</c>.</param>
/// <param name="Within">The latest time of the restore, from the start of the workload.</param>
/// <param name="StopProbability">The probability that a node that is not restored is stopped at the same time.</param>
/// <param name="MaxStartGap">The longest time between the starts of two nodes.</param>
internal sealed record RestoreOptions(int Nodes, int NodesWithFlag, TimeSpan Within, double StopProbability, TimeSpan MaxStartGap)
{
    /// <summary>The time from which one node is down until the restore, so that it lags and witnesses nothing; null for none.</summary>
    public TimeSpan? OutageFrom { get; init; }

    /// <summary>Whether the restore is postponed until a value in a snapshot has been reaped, which frequent faults delay.</summary>
    public bool WaitsForReaping { get; init; }
}
