using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>The data series and totals that the metrics page shows for a time range.</summary>
public sealed class MetricsCharts
{
    private readonly List<ActivityStep> _steps;

    /// <summary>Computes the series from an activity window.</summary>
    /// <param name="window">The nodes' activity in the range.</param>
    /// <param name="verb">The verb to which requests are restricted; null for all verbs.</param>
    /// <param name="endsNow">Whether the range ends at the current time.</param>
    public MetricsCharts(ActivityWindow window, string? verb, bool endsNow)
    {
        ArgumentNullException.ThrowIfNull(window);
        _steps = [.. window.Steps.Select(step => FilterByVerb(step, verb))];
        TimeAxis = new TimeAxis(_steps.Count == 0 ? default : _steps[0].At, MetricsRange.StepOf(window), _steps.Count, endsNow);
        TotalActivity = new ActivityStep(TimeAxis.Start,
            [.. _steps.SelectMany(step => step.Nodes).GroupBy(node => node.NodeId, StringComparer.Ordinal).Select(NodeStep.Merge)]);
        var verbs = verb is null ? RequestVerbs.All : [verb];
        var latencies = _steps.ConvertAll(step => step.Latencies);
        RequestRateLines = [.. verbs.Select(verb => CreateRateLine(verb, counters => OperationCountersOf(counters, verb).Count))];
        Latencies =
        [
            new("p50", latencies.ConvertAll(all => all.PercentileMs(0.50))),
            new("p95", latencies.ConvertAll(all => all.PercentileMs(0.95))),
            new("p99", latencies.ConvertAll(all => all.PercentileMs(0.99))),
        ];
        Failures = [.. verbs.Select(verb => CreateRateLine(verb, counters => OperationCountersOf(counters, verb).Failures))];
        Siblings = [CreateRateLine("reads", counters => counters.ReadsWithSiblings)];
        ReroutedRequests = [CreateRateLine(
            "forwarded writes", counters => counters.Forwards), CreateRateLine("hedged requests", counters => counters.Hedges),
            CreateRateLine("fallback writes", counters => counters.FallbackWrites)];
        Repairs = [.. new[] { ("read repair", "read"), ("handoff", "handoff"), ("anti-entropy", "exchange") }
            .Select(cause => CreateRateLine(cause.Item1, counters => counters.Repairs.GetValueOrDefault(cause.Item2)))];
        Hints = [CreateGaugeLine("pending", gauges => gauges.HintsPending)];
        KeyAndTombstoneCounts =
            [CreateGaugeLine("keys", gauges => gauges.LiveKeys), CreateGaugeLine("tombstones", gauges => gauges.Tombstones)];
        StoreSizeLines = [CreateGaugeLine("size", gauges => gauges.SizeBytes)];
    }

    /// <summary>The time axis that all series share.</summary>
    public TimeAxis TimeAxis { get; }

    /// <summary>The total activity over the whole displayed time range, represented as a single time step.</summary>
    public ActivityStep TotalActivity { get; }

    /// <summary>Requests per second, by verb.</summary>
    public IReadOnlyList<ChartLine> RequestRateLines { get; }

    /// <summary>The 50th, 95th and 99th latency percentiles, in milliseconds.</summary>
    public IReadOnlyList<ChartLine> Latencies { get; }

    /// <summary>Failures per second, by verb.</summary>
    public IReadOnlyList<ChartLine> Failures { get; }

    /// <summary>Reads per second that returned siblings.</summary>
    public IReadOnlyList<ChartLine> Siblings { get; }

    /// <summary>Forwarded writes, hedged requests and fallback writes per second.</summary>
    public IReadOnlyList<ChartLine> ReroutedRequests { get; }

    /// <summary>Repairs per second, by mechanism.</summary>
    public IReadOnlyList<ChartLine> Repairs { get; }

    /// <summary>The number of pending hints.</summary>
    public IReadOnlyList<ChartLine> Hints { get; }

    /// <summary>The numbers of live keys and tombstones, summed over all replicas.</summary>
    public IReadOnlyList<ChartLine> KeyAndTombstoneCounts { get; }

    /// <summary>The total size of the stores, in bytes.</summary>
    public IReadOnlyList<ChartLine> StoreSizeLines { get; }

    /// <summary>Whether the range has no siblings, rerouted requests, repairs or hints.</summary>
    public bool HasNoReplicationActivity =>
        new[] { Siblings, ReroutedRequests, Repairs, Hints }.All(lines => lines.All(line => line.IsEmptyOrZero));

    private ChartLine CreateRateLine(string name, Func<ActivityCounters, long> count) =>
        new(name, _steps.ConvertAll(step => step.PerSecond(count)));

    private ChartLine CreateGaugeLine(string name, Func<ActivityGauges, long> gauge) =>
        new(name, _steps.ConvertAll(step => step.SumGauge(gauge)));

    private static OperationCounters OperationCountersOf(ActivityCounters counters, string verb) =>
        counters.Operations.GetValueOrDefault(verb, OperationCounters.None);

    private static ActivityStep FilterByVerb(ActivityStep step, string? verb) =>
        step with { Nodes = [.. step.Nodes.Select(node => node with { Counters = node.Counters.FilterByVerb(verb) })] };
}
