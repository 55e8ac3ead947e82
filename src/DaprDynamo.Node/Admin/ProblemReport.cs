using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Diagnostics;
using DaprDynamo.Node.Health;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Collects the <see cref="NodeFacts"/> on demand, and publishes the problems in the statistics and as a metric. It sends no request, and
/// never waits for the disk, whose stall it must be able to report. In the background, it only samples the request counters.
/// </summary>
internal sealed class ProblemReport(
    NodeOptions options, RunningNode running, Rebalancing rebalancing, DiagnosticsReport diagnostics, ProcessMonitor process,
    StoreMetrics store, LastBackup lastBackup, RequestStatistics requests, DroppedLogEvents droppedLogEvents, IMeterFactory meters,
    ServiceIdentity identity, TimeProvider time) : BackgroundService
{
    // Counting the open files takes time in proportion to the connections, and several portals and scrapers may ask.
    private static readonly TimeSpan MaxProcessAge = TimeSpan.FromSeconds(5);

    private volatile ActivityHistory _history = ActivityHistory.Empty;
    private volatile ProcessSample? _process;
    private volatile RingOfView? _ring;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        meters.Create(NodeMeter.Options("DaprDynamo.Problems", identity)).CreateObservableGauge(
            "dynamo.problem.severity", MeasureSeverities, "{level}",
            "The worst problem of each kind that this node sees: 0 for none, 1 for info, 2 for warning, 3 for critical, 4 for outage.");
        return base.StartAsync(cancellationToken);
    }

    internal List<ClusterProblem> Read() => ProblemRules.Evaluate(CollectFacts());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ActivityHistory.SampleInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            _history = _history.With(CountActivity());
        }
    }

    private IEnumerable<Measurement<int>> MeasureSeverities()
    {
        // The store is closed soon after this service has stopped.
        if (ExecuteTask is not { IsCompleted: false })
        {
            return [];
        }

        var levels = Read().ToLookup(problem => problem.Kind, problem => (int)problem.Severity + 1, StringComparer.Ordinal);
        return ClusterProblemKinds.All.Select(
            kind => new Measurement<int>(levels[kind].DefaultIfEmpty().Max(), new KeyValuePair<string, object?>("kind", kind)));
    }

    private NodeFacts CollectFacts()
    {
        var view = running.Membership.Current;
        var admin = running.Node.Admin;
        var conditionalWrites = ConditionalWriteReport.Of(running);
        var measurements = diagnostics.ReadMeasurements(ReadProcess(), store.LatestUsage?.Volume);

        // Stores count hints in memory, so the task completes synchronously unless the store has failed.
        var hints = admin.CountHintsAsync();
        return new(MembersReport.Of(running, rebalancing), ReadRing(view), measurements)
        {
            IncompletePartitions = conditionalWrites.IncompletePartitions,
            IsClusterTimeKnown = conditionalWrites.IsClusterTimeKnown,
            HasSimulatedZones = running.HasSimulatedZones,
            Hints = hints.IsCompletedSuccessfully ? hints.Result : ImmutableDictionary<string, long>.Empty,
            OverdueTombstones = view.MemberIds.ToDictionary(nodeId => nodeId, admin.CountTombstonesHeldUpBy, StringComparer.Ordinal),
            UnacknowledgedLostRecords = admin.LostRecords.Unacknowledged,
            BackupAge = time.GetUtcNow() - lastBackup.StartedAt,
            MaxBackupAge = TimeSpan.FromHours(options.MaxBackupAgeHours),
            OldestIntentAge = admin.Transactions.OldestIntentAge,
            Minutes = _history.ListMinutes(CountActivity()),
        };
    }

    private ActivityCounts CountActivity()
    {
        var totals = requests.ReadTotals();
        return new(
            totals.Count,
            totals.Failures,
            requests.ReadResponses().Errors.Where(errors => ResponseStatuses.IsRejected(errors.Status)).Sum(errors => errors.Count),
            totals.Where(series => series.Verb is not null).Latencies
                .Where(bucket => bucket.UpToMs > ActivityRules.SlowRequestMs).Sum(bucket => bucket.Count),
            droppedLogEvents.Count);
    }

    private ProcessDiagnostics ReadProcess()
    {
        var sample = _process;
        if (sample is null || time.GetElapsedTime(sample.TakenAt) > MaxProcessAge)
        {
            sample = new(time.GetTimestamp(), process.Read());
            _process = sample;
        }

        return sample.Process;
    }

    private RingResponse ReadRing(ClusterView view)
    {
        var cached = _ring;
        if (cached is null || !ReferenceEquals(cached.View, view))
        {
            cached = new(view, RingReport.Of(view, key: null));
            _ring = cached;
        }

        return cached.Ring;
    }

    private sealed record ProcessSample(long TakenAt, ProcessDiagnostics Process);

    private sealed record RingOfView(ClusterView View, RingResponse Ring);
}
