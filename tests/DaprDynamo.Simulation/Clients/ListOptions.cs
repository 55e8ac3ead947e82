namespace DaprDynamo.Simulation.Clients;

/// <summary>How keys are listed while the clients' workload runs.</summary>
/// <param name="IntervalMean">The mean delay between two listings.</param>
/// <param name="PageLimit">The maximum number of keys per page.</param>
internal sealed record ListOptions(TimeSpan IntervalMean, int PageLimit)
{
    /// <summary>The share of the listings that have a filter.</summary>
    internal double FilterShare { get; init; }

    /// <summary>Whether some nodes have an index for the filters, at times.</summary>
    internal bool UsesIndex { get; init; }
}
