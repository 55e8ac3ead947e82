using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>What the page shows of a range of time: the lines of its charts, and their sums.</summary>
public sealed class MetricsCharts
{
    private readonly List<ActivityStep> _steps;

    /// <summary>Draws a window's lines.</summary>
    /// <param name="window">What the nodes did.</param>
    /// <param name="verb">The verb of the requests that count; null for all.</param>
    /// <param name="endsNow">Whether the window's last step has just ended.</param>
    public MetricsCharts(ActivityWindow window, string? verb, bool endsNow)
    {
        ArgumentNullException.ThrowIfNull(window);
        _steps = [.. window.Steps.Select(step => Only(step, verb))];
        Times = new TimeAxis(_steps.Count == 0 ? default : _steps[0].At, MetricsRange.StepOf(window), _steps.Count, endsNow);
        Total = new ActivityStep(Times.Start, [.. _steps.SelectMany(step => step.Nodes).GroupBy(node => node.NodeId, StringComparer.Ordinal).Select(NodeStep.Join)]);
        var verbs = verb is null ? RequestVerbs.All : [verb];
        var latencies = _steps.ConvertAll(step => step.Latencies);
        Requests = [.. verbs.Select(verb => Rate(verb, done => Of(done, verb).Count))];
        Latencies =
        [
            new("p50", latencies.ConvertAll(all => all.PercentileMs(0.50))),
            new("p95", latencies.ConvertAll(all => all.PercentileMs(0.95))),
            new("p99", latencies.ConvertAll(all => all.PercentileMs(0.99))),
        ];
        Failures = [.. verbs.Select(verb => Rate(verb, done => Of(done, verb).Failures))];
        Siblings = [Rate("reads", done => done.ReadsWithSiblings)];
        Detours = [Rate("forwarded writes", done => done.Forwards), Rate("hedged requests", done => done.Hedges),
            Rate("fallback writes", done => done.FallbackWrites)];
        Repairs = [.. new[] { ("read repair", "read"), ("handoff", "handoff"), ("anti-entropy", "exchange") }
            .Select(cause => Rate(cause.Item1, done => done.Repairs.GetValueOrDefault(cause.Item2)))];
        Hints = [Held("pending", gauges => gauges.HintsPending)];
        Keys = [Held("keys", gauges => gauges.LiveKeys), Held("tombstones", gauges => gauges.Tombstones)];
        Size = [Held("size", gauges => gauges.SizeBytes)];
    }

    /// <summary>The steps of time.</summary>
    public TimeAxis Times { get; }

    /// <summary>All steps as one.</summary>
    public ActivityStep Total { get; }

    /// <summary>Requests a second, by verb.</summary>
    public IReadOnlyList<ChartLine> Requests { get; }

    /// <summary>How long requests took, in milliseconds.</summary>
    public IReadOnlyList<ChartLine> Latencies { get; }

    /// <summary>Failures a second, by verb.</summary>
    public IReadOnlyList<ChartLine> Failures { get; }

    /// <summary>Reads a second that were answered with several values.</summary>
    public IReadOnlyList<ChartLine> Siblings { get; }

    /// <summary>How often a second requests went another way than the usual one.</summary>
    public IReadOnlyList<ChartLine> Detours { get; }

    /// <summary>Repairs a second, by what showed that a replica was behind.</summary>
    public IReadOnlyList<ChartLine> Repairs { get; }

    /// <summary>Hints pending.</summary>
    public IReadOnlyList<ChartLine> Hints { get; }

    /// <summary>Keys kept.</summary>
    public IReadOnlyList<ChartLine> Keys { get; }

    /// <summary>What the stores take.</summary>
    public IReadOnlyList<ChartLine> Size { get; }

    /// <summary>Whether replicas never differed and no request went a detour: the lines that tell of it are all at zero.</summary>
    public bool IsReplicationQuiet => new[] { Siblings, Detours, Repairs, Hints }.All(lines => lines.All(line => line.IsQuiet));

    private ChartLine Rate(string name, Func<ActivityFigures, long> count) => new(name, _steps.ConvertAll(step => step.PerSecond(count)));

    private ChartLine Held(string name, Func<ActivityGauges, long> gauge) => new(name, _steps.ConvertAll(step => step.Held(gauge)));

    private static OperationFigures Of(ActivityFigures done, string verb) => done.Operations.GetValueOrDefault(verb, OperationFigures.None);

    private static ActivityStep Only(ActivityStep step, string? verb) => step with { Nodes = [.. step.Nodes.Select(node => node with { Done = node.Done.Only(verb) })] };
}
