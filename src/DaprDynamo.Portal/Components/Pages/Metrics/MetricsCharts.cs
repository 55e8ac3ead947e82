using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>The data series that the metrics page shows for a time range.</summary>
public sealed class MetricsCharts
{
    /// <summary>Computes the series.</summary>
    /// <param name="steps">The activity in the range, restricted to the selected node and operation.</param>
    /// <param name="operations">The names of the operations that get a series.</param>
    /// <param name="errors">The errors in the range. Each of their statuses and sources gets a series.</param>
    internal MetricsCharts(List<ActivityStep> steps, IReadOnlyList<string> operations, ErrorTotals errors)
    {
        var latencies = steps.ConvertAll(step => step.Latencies);
        Requests = [.. operations.Select(operation => CreateRequestLine(steps, operation))];
        Latencies =
        [
            new("p50", latencies.ConvertAll(all => all.PercentileMs(0.50))),
            new("p95", latencies.ConvertAll(all => all.PercentileMs(0.95))),
            new("p99", latencies.ConvertAll(all => all.PercentileMs(0.99))),
        ];
        ErrorsByStatus = [.. errors.Statuses.Select(status => CreateStatusLine(steps, status))];
        ErrorsBySource = [.. errors.Sources.Select(source => CreateSourceLine(steps, source.SourceId))];
        Aborts =
        [
            CreateRateLine("condition failed", counters => counters.Aborts.GetValueOrDefault("condition")),
            CreateRateLine("conflict (retried)", counters => counters.Aborts.GetValueOrDefault("conflict")),
            CreateRateLine("failure", counters => counters.Aborts.GetValueOrDefault("failure")),
        ];
        Siblings = [CreateRateLine("reads", counters => counters.ReadsWithSiblings)];
        ReroutedRequests =
        [
            CreateRateLine("forwarded writes", counters => counters.Forwards),
            CreateRateLine("hedged requests", counters => counters.Hedges),
            CreateRateLine("fallback writes", counters => counters.FallbackWrites),
        ];
        Repairs =
        [
            CreateRateLine("read repair", counters => counters.Repairs.GetValueOrDefault("read")),
            CreateRateLine("handoff", counters => counters.Repairs.GetValueOrDefault("handoff")),
            CreateRateLine("anti-entropy", counters => counters.Repairs.GetValueOrDefault("exchange")),
        ];
        Hints = [CreateGaugeLine("pending", gauges => gauges.HintsPending)];
        KeyCopies = [CreateGaugeLine("live", gauges => gauges.LiveKeys), CreateGaugeLine("tombstones", gauges => gauges.Tombstones)];
        StoreSize = [CreateGaugeLine("size", gauges => gauges.SizeBytes)];
        OpenWatches = [CreateGaugeLine("open", gauges => gauges.OpenWatches)];
        Cpu = CreateResourceLines(steps, resources => resources.CpuPercent);
        HostCpu = CreateResourceLines(steps, resources => resources.HostCpuPercent);
        Memory = CreateResourceLines(steps, resources => resources.MemoryBytes);
        FreeDisk = CreateResourceLines(steps, resources => resources.FreeDiskBytes);

        ChartLine CreateRateLine(string name, Func<ActivityCounters, long> count) =>
            new(name, steps.ConvertAll(step => step.PerSecond(count)));

        ChartLine CreateGaugeLine(string name, Func<ActivityGauges, long> gauge) =>
            new(name, steps.ConvertAll(step => step.SumGauge(gauge)));
    }

    /// <summary>Requests per second, by operation.</summary>
    public IReadOnlyList<ChartLine> Requests { get; }

    /// <summary>The 50th, 95th and 99th latency percentiles, in milliseconds.</summary>
    public IReadOnlyList<ChartLine> Latencies { get; }

    /// <summary>The number of failed and rejected requests in each step, by HTTP status.</summary>
    public IReadOnlyList<ChartLine> ErrorsByStatus { get; }

    /// <summary>The number of failed and rejected requests in each step, by the node or portal that returned the error.</summary>
    public IReadOnlyList<ChartLine> ErrorsBySource { get; }

    /// <summary>Transaction attempts per second that ended without effect, by reason.</summary>
    public IReadOnlyList<ChartLine> Aborts { get; }

    /// <summary>Reads per second that returned siblings.</summary>
    public IReadOnlyList<ChartLine> Siblings { get; }

    /// <summary>Forwarded writes, hedged requests and fallback writes per second.</summary>
    public IReadOnlyList<ChartLine> ReroutedRequests { get; }

    /// <summary>Repairs per second, by mechanism.</summary>
    public IReadOnlyList<ChartLine> Repairs { get; }

    /// <summary>The number of pending hints.</summary>
    public IReadOnlyList<ChartLine> Hints { get; }

    /// <summary>The numbers of live keys and tombstones, counted once per replica.</summary>
    public IReadOnlyList<ChartLine> KeyCopies { get; }

    /// <summary>The total size of the stores, in bytes.</summary>
    public IReadOnlyList<ChartLine> StoreSize { get; }

    /// <summary>The number of open streams and long polls.</summary>
    public IReadOnlyList<ChartLine> OpenWatches { get; }

    /// <summary>Each node's CPU usage, as a percentage of its limit.</summary>
    public IReadOnlyList<ChartLine> Cpu { get; }

    /// <summary>The CPU usage of each node's machine, as a percentage.</summary>
    public IReadOnlyList<ChartLine> HostCpu { get; }

    /// <summary>Each node's working set, in bytes.</summary>
    public IReadOnlyList<ChartLine> Memory { get; }

    /// <summary>Each node's free disk space, in bytes.</summary>
    public IReadOnlyList<ChartLine> FreeDisk { get; }

    private static List<ChartLine> CreateResourceLines(List<ActivityStep> steps, Func<ResourceGauges, double?> select)
    {
        var nodeIds = steps.SelectMany(step => step.Nodes).Where(node => ValueOf(node) is not null).Select(node => node.NodeId);
        return [.. nodeIds.Distinct(StringComparer.Ordinal).Order(NodePalette.NaturalOrder).Select(CreateLine)];

        double? ValueOf(NodeStep? node) => node?.Gauges.Resources is { } resources ? select(resources) : null;

        ChartLine CreateLine(string nodeId) =>
            new(nodeId, steps.ConvertAll(step => ValueOf(step.Nodes.FirstOrDefault(node => node.NodeId == nodeId))))
            {
                Style = SeriesStyle.OfNode(nodeId),
            };
    }

    private static ChartLine CreateRequestLine(List<ActivityStep> steps, string operation)
    {
        var rates = steps.ConvertAll(step => step.PerSecond(counters => counters.Operations.GetValueOrDefault(operation)?.Count ?? 0));
        return new(operation, rates) { Style = SeriesStyle.OfOperation(operation) };
    }

    private static ChartLine CreateStatusLine(List<ActivityStep> steps, int status)
    {
        var counts = steps.ConvertAll(step => (double?)step.Sum(counters => ErrorTotals.CountByStatus(counters).GetValueOrDefault(status)));

        // The legend shows the latest count after the name, so a name that ends in a digit would read as part of that number.
        return new($"{ErrorTotals.LabelOf(status)} ({ErrorTotals.MeaningOf(status)})", counts) { Style = SeriesStyle.OfHttpStatus(status) };
    }

    private static ChartLine CreateSourceLine(List<ActivityStep> steps, string sourceId)
    {
        // A node that is missing from a step did not report, so its count is unknown. The portal always knows its own count.
        var isPortal = sourceId == NodeStep.PortalId;
        var counts = steps.ConvertAll<double?>(step => step.Nodes.FirstOrDefault(node => node.NodeId == sourceId) switch
        {
            { Counters: var counters } => counters.Failures + counters.Rejected,
            null => isPortal && step.Nodes.Count > 0 ? 0 : null,
        });
        return new(MetricsQuery.LabelOfSource(sourceId), counts) { Style = isPortal ? SeriesStyle.Neutral : SeriesStyle.OfNode(sourceId) };
    }
}
