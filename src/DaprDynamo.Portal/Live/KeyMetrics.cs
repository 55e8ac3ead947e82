namespace DaprDynamo.Portal.Live;

/// <summary>
/// The overview's key metrics for the last five minutes. Each list has one value per time step, oldest first, with null for missing data.
/// </summary>
/// <param name="Requests">Requests per second.</param>
/// <param name="P99Ms">The 99th percentile of request latency, in milliseconds.</param>
/// <param name="Keys">The estimated number of distinct live keys.</param>
/// <param name="Conflicts">The estimated number of distinct keys with siblings.</param>
public sealed record KeyMetrics(
    IReadOnlyList<double?> Requests, IReadOnlyList<double?> P99Ms, IReadOnlyList<double?> Keys, IReadOnlyList<double?> Conflicts)
{
    /// <summary>The number of time steps in five minutes.</summary>
    internal const int TimeStepCount = 60;

    private const double LatencyQuantile = 0.99;

    /// <summary>An instance without data.</summary>
    public static KeyMetrics None { get; } = new([], [], [], []);

    /// <summary>The share of requests that failed or were rejected, from 0 to 1; null for a step without requests.</summary>
    public IReadOnlyList<double?> ErrorRate { get; init; } = [];

    /// <summary>The IDs of the nodes whose release counted no listings and rejections. Only an earlier portal's history has any.</summary>
    public IReadOnlyList<string> OldNodeIds { get; init; } = [];

    /// <summary>Computes the metrics from the activity time series.</summary>
    /// <param name="window">The activity of all nodes.</param>
    /// <param name="members">The number of nodes on the ring; at least 1.</param>
    /// <param name="copies">The effective replication factor; at least 1.</param>
    internal static KeyMetrics Of(ActivityWindow window, int members, int copies)
    {
        var steps = window.Steps.TakeLast(TimeStepCount + 1).ToList();

        // Drop the last step if some nodes have not reported it yet, because it would look like a sudden decline.
        steps = steps is [.., var before, var last] && last.ReportingNodeCount < before.ReportingNodeCount
            ? steps[..^1]
            : [.. steps.Skip(1)];
        return new(
            [.. steps.Select(step => step.PerSecond(counters => counters.Requests))],
            [.. steps.Select(step => step.Latencies.PercentileMs(LatencyQuantile))],
            [.. steps.Select(step => EstimateDistinct(step, stored => stored.LiveKeys))],
            [.. steps.Select(step => EstimateDistinct(step, stored => stored.Conflicts))])
        {
            ErrorRate = [.. steps.Select(step => step.ErrorRate)],
        };

        // Estimates the number of distinct keys from the nodes' counts, which include every replica. It assumes that an unresponsive node
        // holds an average number of keys, and rounds up so that a key on only one replica still counts.
        double? EstimateDistinct(ActivityStep step, Func<ActivityGauges, long> gauge) =>
            step.SumGauge(gauge) is { } stored ? Math.Ceiling((stored * members / step.ReportingNodeCount / copies) - 1e-6) : null;
    }
}
