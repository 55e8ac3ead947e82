using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>Everything that the metrics page shows for one query. It is immutable, so that open pages can share it.</summary>
public sealed class MetricsView
{
    // The time after which the portal's proxy responds with a timeout, by default.
    private const double MaxRequestDurationMs = 31_000;

    /// <summary>Computes the view.</summary>
    /// <param name="query">The selected range, node and operation.</param>
    /// <param name="window">The activity of the selected node, or of all nodes, in the range.</param>
    /// <param name="events">The timeline of all nodes.</param>
    /// <param name="to">The end of the range.</param>
    public MetricsView(MetricsQuery query, ActivityWindow window, IReadOnlyList<TimelineEvent> events, DateTimeOffset to)
    {
        List<ActivityStep> steps = [.. window.Steps.Select(step => FilterByOperation(step, query.Operation))];
        var unfilteredTotal = window.MergeLatestSteps(steps.Count);
        Query = query;
        Times = new TimeAxis(steps.Count == 0 ? to : steps[0].At, StepDurationOf(steps), steps.Count);
        To = query.Range.EndsNow && to < Times.End ? to : Times.End;
        Total = FilterByOperation(unfilteredTotal, query.Operation);
        Counters = ActivityCounters.Sum([.. Total.Nodes.Select(node => node.Counters)]);
        Latencies = Counters.Latencies;
        Operations =
        [
            .. unfilteredTotal.Nodes.SelectMany(node => node.Counters.Operations).Where(operation => operation.Value.Count > 0)
                .Select(operation => operation.Key).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
        ];
        Errors = ErrorTotals.Of(Total);

        // The latencies omit the portal's own failures, which may be timeouts.
        var hasPortalFailures = Total.Nodes.Any(source => source is { IsPortal: true, Counters.Failures: > 0 });
        var slowestMs = hasPortalFailures ? MaxRequestDurationMs : Math.Min(MaxRequestDurationMs, Latencies.PercentileMs(1) ?? 0);
        MaxCountingDelay = ActivityLog.MaxReportDelay + TimeSpan.FromSeconds(Math.Round(slowestMs / 1000));
        Charts = new MetricsCharts(steps, query.Operation is null ? Operations : [query.Operation], Errors);
        Nodes = [.. window.LatestNodeSamples.OrderBy(node => node.NodeId, NodePalette.NaturalOrder)];
        PortalCounters = window.PortalCounters;
        Gauges = query.Range.EndsNow ? window.Gauges : FindLastGauges(steps);
        UnknownIntervals = [.. window.UnknownIntervals.Where(interval => interval.To > Times.Start && interval.From < To)];

        // A running portal adds its own counts to every step, so only a step that it missed has no source at all.
        HasPortalDowntime = query.NodeId is null && steps.SkipWhile(step => step.Nodes.Count == 0).Any(step => step.Nodes.Count == 0);
        Annotations = MetricsAnnotations.Of(events, UnknownIntervals, Times.Start);
    }

    /// <summary>The selected range, node and operation.</summary>
    public MetricsQuery Query { get; }

    /// <summary>The time axis that all series share. The totals start where it starts.</summary>
    public TimeAxis Times { get; }

    /// <summary>The time up to which the totals count.</summary>
    public DateTimeOffset To { get; }

    /// <summary>Each source's activity over the whole range, represented as a single time step.</summary>
    public ActivityStep Total { get; }

    /// <summary>The sum of all sources' counters over the whole range.</summary>
    public ActivityCounters Counters { get; }

    /// <summary>
    /// The average request rate over the time with data; null without data. The sum of the nodes' own averages would be too high if a node
    /// ran for only a part of the range.
    /// </summary>
    public double? AverageRequestsPerSecond => Total.HasData ? Counters.Requests / Total.Nodes.Max(source => source.CoveredSeconds) : null;

    /// <summary>The latency histogram of the whole range.</summary>
    public LatencyDistribution Latencies { get; }

    /// <summary>The names of the operations that occur in the range, regardless of the selected operation.</summary>
    public IReadOnlyList<string> Operations { get; }

    /// <summary>The failed and rejected requests in the range.</summary>
    public ErrorTotals Errors { get; }

    /// <summary>The data series.</summary>
    public MetricsCharts Charts { get; }

    /// <summary>The latest statistics of each node.</summary>
    public IReadOnlyList<NodeActivity> Nodes { get; }

    /// <summary>The errors that the portal itself has returned since it started.</summary>
    public ActivityCounters PortalCounters { get; }

    /// <summary>The gauges at the end of the range; null if no node reported any.</summary>
    public ActivityGauges? Gauges { get; }

    /// <summary>The number of keys that the overview shows; null for a single node or a fixed range, and while it is unknown.</summary>
    public double? DistinctKeys { get; init; }

    /// <summary>The times within the range for which a node's counts are missing.</summary>
    public IReadOnlyList<UnknownInterval> UnknownIntervals { get; }

    /// <summary>Whether the portal missed at least one whole step after the first one with data. It is false for a single node.</summary>
    public bool HasPortalDowntime { get; }

    /// <summary>The events and missing counts, as the charts mark them.</summary>
    public ChartAnnotations Annotations { get; }

    /// <summary>
    /// How long before its step a counted request may have started. A request is counted after it has ended and its node has been polled,
    /// but its trace has the time of its start. Links to traces therefore begin this much earlier.
    /// </summary>
    public TimeSpan MaxCountingDelay { get; }

    /// <summary>The URL of the traces of the failed and rejected requests that the totals count.</summary>
    public string ErrorTracesHref => GetErrorTracesHref(Query.NodeId);

    /// <summary>Returns the URL of the traces of the errors that the totals count for one source, or for all if the ID is null.</summary>
    public string GetErrorTracesHref(string? sourceId, CountedErrors errors = CountedErrors.All) =>
        (Query with { NodeId = sourceId }).GetErrorTracesHref(errors, Times.Start - MaxCountingDelay, To);

    /// <summary>Returns the duration of one of several consecutive steps.</summary>
    internal static TimeSpan StepDurationOf(IReadOnlyList<ActivityStep> steps) =>
        steps is [var first, var second, ..] ? second.At - first.At : ActivityLog.StepDuration;

    private static ActivityGauges? FindLastGauges(List<ActivityStep> steps) =>
        steps.FindLast(step => step.ReportingNodeCount > 0) is { } last
            ? ActivityGauges.Sum([.. last.Nodes.Select(node => node.Gauges)])
            : null;

    private static ActivityStep FilterByOperation(ActivityStep step, string? operation) => operation is null
        ? step
        : step with { Nodes = [.. step.Nodes.Select(node => node with { Counters = node.Counters.FilterByOperation(operation) })] };
}
