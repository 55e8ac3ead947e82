using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Logs one structured event for each minute in which the node served clients, so that a log server alone can chart the cluster's work.
/// Users' queries depend on the property names.
/// </summary>
internal sealed class ActivitySummary(
    RequestStatistics statistics, StoreMetrics store, RunningNode running, TimeProvider time, Serilog.ILogger logger)
    : HostedLifecycleService, IPeriodicService, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Serilog.ILogger _logger = logger.ForContext(Constants.SourceContextPropertyName, "DaprDynamo.Summary");
    private readonly Lock _lock = new();
    private RequestTotals _loggedTotals = new([]);
    private long _intervalStartedAt;
    private ITimer? _timer;

    public string LoopName => "activity-summary";

    public Action? OnPassCompleted { get; set; }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _intervalStartedAt = time.GetTimestamp();
        _timer = time.CreateTimer(_ => RunPass(), state: null, Interval, Interval);
        return Task.CompletedTask;
    }

    // Log the final summary here, because the server has finished its last request by now.
    public override Task StoppedAsync(CancellationToken cancellationToken)
    {
        Dispose();
        LogSummary();
        return Task.CompletedTask;
    }

    public void Dispose() => _timer?.Dispose();

    private void RunPass()
    {
        LogSummary();
        OnPassCompleted?.Invoke();
    }

    private void LogSummary()
    {
        lock (_lock)
        {
            var seconds = Math.Round(time.GetElapsedTime(_intervalStartedAt).TotalSeconds);
            _intervalStartedAt = time.GetTimestamp();
            var totals = statistics.ReadTotals();
            var all = totals.Since(_loggedTotals);
            _loggedTotals = totals;
            if (all.Count == 0)
            {
                return;
            }

            var usage = store.LatestUsage;
            _logger
                .ForContext(new OperationsProperty(all))
                .ForContext("Outcomes", all.Outcomes)
                .ForContext("P50Ms", PercentileMs(all, 0.5))
                .ForContext("P95Ms", PercentileMs(all, 0.95))
                .ForContext("P99Ms", PercentileMs(all, 0.99))
                .ForContext("StoreSizeBytes", usage?.SizeBytes)
                .ForContext("ClusterKeys", usage is null ? null : EstimateClusterKeys(usage.Keys))
                .Information(
                    "Served {Requests} requests in {Seconds} s: {Failures} failed, {Keys} local keys",
                    all.Count, seconds, all.Failures, usage?.Keys);
        }
    }

    /// <summary>
    /// Estimates the number of keys in the whole cluster by scaling up this node's count. Keys are spread evenly over the ring partitions,
    /// so this node's partitions are a fair sample.
    /// </summary>
    /// <returns>Null if the node holds no partition.</returns>
    private long? EstimateClusterKeys(long keys)
    {
        var view = running.Membership.Current;
        var partitions = view.Settings.Space.Count;
        var own = Enumerable.Range(0, partitions).Count(partition => view.IsReplica(running.Membership.SelfId, partition));
        return own == 0 ? null : keys * partitions / own;
    }

    private static double? PercentileMs(RequestTotals counts, double share) =>
        counts.Where(static series => series.HasLatency).PercentileMs(share);

    /// <summary>Builds the statistics of each operation, because Serilog cannot destructure an object in a native program.</summary>
    private sealed class OperationsProperty(RequestTotals all) : ILogEventEnricher
    {
        public void Enrich(LogEvent logEvent, ILogEventPropertyFactory propertyFactory)
        {
            var operations = all.Operations.Select(name => KeyValuePair.Create<ScalarValue, LogEventPropertyValue>(
                new(name), Describe(all.Where(series => series.Operation == name), propertyFactory)));
            logEvent.AddPropertyIfAbsent(new("Operations", new DictionaryValue(operations)));
        }

        private static StructureValue Describe(RequestTotals counts, ILogEventPropertyFactory factory) => new(
        [
            factory.CreateProperty("Requests", counts.Count),
            factory.CreateProperty("Failures", counts.Failures),
            factory.CreateProperty("Outcomes", counts.Outcomes),
            factory.CreateProperty("P50Ms", PercentileMs(counts, 0.5)),
            factory.CreateProperty("P95Ms", PercentileMs(counts, 0.95)),
            factory.CreateProperty("P99Ms", PercentileMs(counts, 0.99)),
        ]);
    }
}
