namespace DaprDynamo.Portal.Live;

/// <summary>A time series of the activity of one node or the whole cluster, with the totals since the nodes started.</summary>
public sealed class ActivityWindow
{
    private readonly Lazy<ActivityStep> _lastMinute;

    internal ActivityWindow(IReadOnlyList<ActivityStep> steps, IReadOnlyList<NodeActivity> nodes)
    {
        Steps = steps;
        LatestNodeSamples = nodes;
        _lastMinute = new(() => MergeLatestSteps(steps.Count(step => steps[^1].At - step.At < TimeSpan.FromMinutes(1))));
    }

    /// <summary>The consecutive time steps, oldest first. The last step may be incomplete.</summary>
    public IReadOnlyList<ActivityStep> Steps { get; }

    /// <summary>The latest sample of each node, ordered by node ID.</summary>
    public IReadOnlyList<NodeActivity> LatestNodeSamples { get; }

    /// <summary>The times for which a node's counts are missing, oldest first.</summary>
    public IReadOnlyList<UnknownInterval> UnknownIntervals { get; init; } = [];

    /// <summary>The errors that the portal itself has produced since it started.</summary>
    public ActivityCounters PortalCounters { get; init; } = ActivityCounters.None;

    /// <summary>The sum of the counters of the nodes and the portal, since each of them started.</summary>
    public ActivityCounters CountersSinceNodeStart =>
        ActivityCounters.Sum([.. LatestNodeSamples.Select(node => node.CountersSinceNodeStart), PortalCounters]);

    /// <summary>The sum of the gauges of the nodes that responded recently; null if none did.</summary>
    public ActivityGauges? Gauges => LatestNodeSamples.Where(node => !node.IsUnresponsive)
        .Select(node => node.Gauges).ToList() is { Count: > 0 } gauges
        ? ActivityGauges.Sum(gauges)
        : null;

    /// <summary>
    /// The activity of the last minute, merged into one step. If steps are longer than a minute, it is the last step. It is computed once,
    /// so all pages get the same instance.
    /// </summary>
    public ActivityStep LastMinute => _lastMinute.Value;

    /// <summary>Merges the given number of most recent steps, including the incomplete one.</summary>
    public ActivityStep MergeLatestSteps(int steps)
    {
        var latest = Steps.TakeLast(steps).ToList();
        return new ActivityStep(
            latest.Count == 0 ? default : latest[0].At,
            [.. latest.SelectMany(step => step.Nodes).GroupBy(node => node.NodeId, StringComparer.Ordinal).Select(NodeStep.Merge)]);
    }
}

/// <summary>The activity in one step of a time series.</summary>
/// <param name="At">The step's start time.</param>
/// <param name="Nodes">
/// The activity per source: each node, and the portal (<see cref="NodeStep.IsPortal"/>). Nodes that were unresponsive during the step are
/// omitted.
/// </param>
public sealed record ActivityStep(DateTimeOffset At, IReadOnlyList<NodeStep> Nodes)
{
    /// <summary>The number of nodes that reported the step. The portal is not a node.</summary>
    public int ReportingNodeCount => Nodes.Count(source => !source.IsPortal);

    /// <summary>Whether a node reported the step or the portal produced an error. Otherwise the step's counts are unknown.</summary>
    public bool HasData => Nodes.Any(source => !source.IsPortal || source.Counters.HasActivity);

    /// <summary>The share of requests that failed or were rejected, from 0 to 1; null if there were no requests.</summary>
    public double? ErrorRate => Sum(counters => counters.Requests) is > 0 and var requests
        ? Math.Min(1, (double)Nodes.Sum(source => source.Counters.Failures + source.Counters.Rejected) / requests)
        : null;

    /// <summary>The latency histogram of all operations in the step.</summary>
    public LatencyDistribution Latencies =>
        LatencyDistribution.Sum(Nodes.SelectMany(node => node.Counters.Operations.Values.Select(operation => operation.Latencies)));

    /// <summary>Returns a counter's rate per second, summed over the nodes; null if the step has no data.</summary>
    public double? PerSecond(Func<ActivityCounters, long> count)
    {
        return HasData ? Nodes.Sum(node => count(node.Counters) / node.CoveredSeconds) : null;
    }

    /// <summary>Returns the sum of one counter over all sources; null if the step has no data.</summary>
    public long? Sum(Func<ActivityCounters, long> count) => HasData ? Nodes.Sum(node => count(node.Counters)) : null;

    /// <summary>Returns a gauge's sum over the nodes at the end of the step; null if no node reported the step.</summary>
    public double? SumGauge(Func<ActivityGauges, long> gauge) => ReportingNodeCount == 0 ? null : Nodes.Sum(node => gauge(node.Gauges));
}

/// <summary>One node's activity in one step of a time series.</summary>
/// <param name="CoveredSeconds">The duration that the samples cover, in seconds; greater than 0.</param>
/// <param name="Counters">The increase of the node's counters.</param>
/// <param name="Gauges">The node's gauges at the end of the step.</param>
public sealed record NodeStep(string NodeId, double CoveredSeconds, ActivityCounters Counters, ActivityGauges Gauges)
{
    /// <summary>The <see cref="NodeId"/> of the errors that the portal itself returned. No node can have this ID.</summary>
    public const string PortalId = "(portal)";

    /// <summary>Whether this step counts the portal's own error responses. Its gauges are then all zero.</summary>
    public bool IsPortal => NodeId == PortalId;

    /// <summary>Merges steps of one node, oldest first: adds their durations and counters, and keeps the latest gauges.</summary>
    internal static NodeStep Merge(IEnumerable<NodeStep> steps)
    {
        var all = steps.ToList();
        return new NodeStep(
            all[0].NodeId, all.Sum(step => step.CoveredSeconds), ActivityCounters.Sum([.. all.Select(step => step.Counters)]),
            all[^1].Gauges);
    }
}

/// <summary>The latest statistics of a node.</summary>
/// <param name="CountersSinceNodeStart">The cumulative counters since the node started.</param>
/// <param name="Gauges">The gauges in the latest sample.</param>
/// <param name="UptimeSeconds">The uptime in the latest sample.</param>
/// <param name="ReportedAt">When the latest sample was received.</param>
/// <param name="IsUnresponsive">Whether the latest sample is stale because the node has stopped responding.</param>
public sealed record NodeActivity(
    string NodeId, ActivityCounters CountersSinceNodeStart, ActivityGauges Gauges, double UptimeSeconds, DateTimeOffset ReportedAt,
    bool IsUnresponsive);
