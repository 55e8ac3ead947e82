using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Diagnostics;
using DaprDynamo.Node.Health;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Collects the <see cref="NodeFacts"/> on demand, and publishes the problems in the statistics, as a metric and to peers. Collecting sends
/// no request, and never waits for the disk, whose stall it must be able to report. In the background, it only samples the request
/// counters.
/// </summary>
internal sealed class ProblemReport(
    NodeOptions options, RunningNode running, Rebalancing rebalancing, DiagnosticsReport diagnostics, ProcessMonitor process,
    StoreMetrics store, LastBackup lastBackup, RequestStatistics requests, DroppedLogEvents droppedLogEvents, IMeterFactory meters,
    ServiceIdentity identity, NodeTokens tokens, HostCertificates certificates, PeerTlsMonitor peerTls, BackgroundLoops loops,
    TimeProvider time) : BackgroundService, INodeReporter
{
    // It is below the share that is a problem, so that reaping does not stop where the next write raises the warning again.
    private const int LowOnSpacePercent = 80;

    // Every peer's heartbeat asks for the bulletin.
    private static readonly TimeSpan MaxBulletinAge = TimeSpan.FromMilliseconds(250);

    // Counting the open files takes time in proportion to the connections, and several portals and scrapers may ask.
    private static readonly TimeSpan MaxProcessAge = TimeSpan.FromSeconds(5);

    private volatile ActivityHistory _history = ActivityHistory.Empty;
    private volatile ProcessSample? _process;
    private volatile RingOfView? _ring;
    private volatile BulletinSample? _bulletin;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        meters.Create(NodeMeter.Options("DaprDynamo.Problems", identity)).CreateObservableGauge(
            "dynamo.problem.severity", MeasureSeverities, "{level}",
            "The worst problem of each kind that this node sees: 0 for none, 1 for info, 2 for warning, 3 for critical, 4 for outage.");
        running.Node.Admin.Reports.Reporter = this;
        return base.StartAsync(cancellationToken);
    }

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        // A host whose start has failed is stopped too.
        if (running.IsRunning)
        {
            running.Node.Admin.Reports.Reporter = null;
        }

        return base.StopAsync(cancellationToken);
    }

    public NodeBulletin ReadBulletin()
    {
        var sample = _bulletin;
        if (sample is null || time.GetElapsedTime(sample.TakenAt) > MaxBulletinAge)
        {
            lastBackup.AdoptReportsOfPeers();
            var (count, failures) = requests.CountRequests();
            var minute = _history.CountLastMinute(new(count, failures, requests.CountRejections()));
            var bulletin = new NodeBulletin(lastBackup.ReadLatest(), IsLowOnSpace(), minute.Requests, minute.Failures, minute.Rejections)
            {
                DiskUsedPercent = store.LatestUsage?.DiskUsedPercent,
                Space = store.LatestUsage?.Space,
            };
            sample = new(time.GetTimestamp(), bulletin);
            _bulletin = sample;
        }

        return sample.Bulletin;
    }

    // The caller is the loop that reads a peer's link.
    public Task<ReadOnlyMemory<byte>> EncodeProblemsAsync() =>
        Task.Run<ReadOnlyMemory<byte>>(() => JsonSerializer.SerializeToUtf8Bytes(Read(), PeerProblemsJson.Default.ListClusterProblem));

    /// <param name="totals">The request counters, if the caller has just read them.</param>
    internal List<ClusterProblem> Read(RequestTotals? totals = null) =>
        ProblemRules.Evaluate(CollectFacts(totals ?? requests.ReadTotals()));

    internal TlsFacts ReadTls() => new(certificates.Read(), peerTls.Failures);

    /// <summary>Builds the response of <c>/admin/problems</c>.</summary>
    internal async Task<ProblemsResponse> ReadAllAsync(CancellationToken cancellationToken)
    {
        var ofPeers = await running.Node.Admin.Reports.ReadProblemsOfPeersAsync(cancellationToken);
        var byNode = new SortedDictionary<string, IReadOnlyList<ClusterProblem>>(StringComparer.Ordinal) { [options.NodeId] = Read() };
        foreach (var (nodeId, json) in ofPeers)
        {
            byNode[nodeId] = JsonSerializer.Deserialize(json.Span, PeerProblemsJson.Default.ListClusterProblem)!;
        }

        return new(byNode);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("request-history", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(ActivityHistory.SampleInterval, time);
        while (await loop.IdleAsync(timer.WaitForNextTickAsync(stopping)))
        {
            _history = _history.With(CountActivity(requests.ReadTotals()));
            loop.CompletePass();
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

    private NodeFacts CollectFacts(RequestTotals totals)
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
            IsLocalCluster = running.HasSimulatedZones,
            ReapsEarlyForSpace = options.ReapsEarlyForSpace,
            DiskFault = measurements.Disk?.Fault,
            Hints = hints.IsCompletedSuccessfully ? hints.Result : ImmutableDictionary<string, long>.Empty,
            OverdueTombstones = view.MemberIds.ToDictionary(nodeId => nodeId, admin.CountTombstonesHeldUpBy, StringComparer.Ordinal),
            UnacknowledgedLostRecords = admin.LostRecords.Unacknowledged,
            Violations = admin.Violations,
            OlderClusterSeed = running.Node.OlderClusterSeed,
            Duplicate = running.Node.Duplicate,
            BackupAge = time.GetUtcNow() - lastBackup.StartedAt,
            BackupInterval = lastBackup.Interval,
            MaxBackupAge = TimeSpan.FromHours(options.MaxBackupAgeHours),
            SecretErrors = tokens.Errors,
            HasClientsWithoutClusterToken = tokens.HasClientsWithoutClusterToken,
            Tls = ReadTls(),
            OldestIntentAge = admin.Transactions.OldestIntentAge,
            Minutes = _history.ListMinutes(CountActivity(totals)),
            MinuteOfPeers = admin.Reports.ListBulletinsOfPeers()
                .Aggregate(default(ActivityCounts), (sum, peer) => sum.Plus(new(peer.Requests, peer.Failures, peer.Rejections))),
        };
    }

    private ActivityCounts CountActivity(RequestTotals totals) => new(totals.Count, totals.Failures, requests.CountRejections())
    {
        SlowRequests = totals.Where(series => series.Verb is not null).Latencies
            .Where(bucket => bucket.UpToMs > ActivityRules.SlowRequestMs).Sum(bucket => bucket.Count),
        DroppedLogEvents = droppedLogEvents.Count,
    };

    // A store can be full on a volume that is not, because it has a size limit or is in memory.
    private bool IsLowOnSpace() => running.Node.Admin.IsDiskFull || store.LatestUsage?.DiskUsedPercent >= LowOnSpacePercent;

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

    private sealed record BulletinSample(long TakenAt, NodeBulletin Bulletin);
}

/// <summary>The format in which nodes send each other their problems.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(List<ClusterProblem>))]
internal sealed partial class PeerProblemsJson : JsonSerializerContext;
