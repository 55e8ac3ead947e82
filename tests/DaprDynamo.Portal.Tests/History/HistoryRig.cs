using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>A portal's stores and history in a temporary folder, with a clock that the test controls.</summary>
internal sealed class HistoryRig : IDisposable
{
    internal static readonly DateTimeOffset Start = new(2026, 1, 2, 20, 0, 0, TimeSpan.Zero);

    private readonly TempFolder _folder = new();
    private long _lastSequence;
    private long _gets;
    private long _failures;

    internal HistoryRig(int historyHours = 24)
    {
        Options = new PortalOptions { DataDirectory = _folder.Path, HistoryHours = historyHours };
        Stores = CreateStores();
        History = Open(Options);
    }

    internal SettableClock Clock { get; } = new() { Now = Start };

    internal PortalOptions Options { get; set; }

    internal LiveStores Stores { get; private set; }

    internal PortalHistory History { get; private set; }

    /// <summary>The snapshot that the next save records.</summary>
    internal PortalSnapshot Snapshot { get; set; } = SnapshotOfCluster("first");

    internal string FilePath => Path.Combine(_folder.Path, HistoryFile.FileName);

    internal long DiskSizeBytes => Directory.GetFiles(_folder.Path).Sum(file => new FileInfo(file).Length);

    public void Dispose()
    {
        History.Dispose();
        _folder.Dispose();
    }

    internal static PortalSnapshot SnapshotOfCluster(string clusterId, int nodes = 3)
    {
        var cluster = TestSnapshots.Of(nodes);
        return new PortalSnapshot { Cluster = cluster with { Members = cluster.Members! with { Formation = clusterId } } };
    }

    internal PortalHistory Open(PortalOptions options) => new(Stores, options, Clock, NullLogger<PortalHistory>.Instance);

    /// <summary>Builds a request that starts now, with a new sequence number and trace ID.</summary>
    internal RequestEvent NewRequest(int httpStatus = 204, double durationMs = 2)
    {
        _lastSequence++;
        var calls = Enumerable.Range(1, 3)
            .Select(node => TestRequests.Call($"node-{node}", RequestCallKind.Write, node / 7.0, durationMs / node));
        return TestRequests.Put(durationMs, [.. calls]) with
        {
            At = Clock.Now,
            Sequence = _lastSequence,
            TraceId = ((UInt128)_lastSequence * new UInt128(0x9E3779B97F4A7C15, 0xF39CC0605CEDC835))
                .ToString("x32", CultureInfo.InvariantCulture),
            Key = $"cart/{_lastSequence}",
            HttpStatus = httpStatus,
            IsFailure = httpStatus >= 500,
        };
    }

    /// <summary>Reports a new request from node-1, and returns its trace ID.</summary>
    internal string AddRequest(int httpStatus = 204, double durationMs = 2)
    {
        var request = NewRequest(httpStatus, durationMs);
        Stores.Traces.Add("node-1", [request]);
        return request.TraceId!;
    }

    /// <summary>Reports statistics of node-1 that include further requests.</summary>
    internal void AddStatistics(long requests, long failures)
    {
        _gets += requests;
        _failures += failures;
        Stores.Activity.Add("node-1", TestStats.Of(Clock.Uptime.TotalSeconds, _failures, (2, _gets)), Clock.Now);
    }

    /// <summary>Reports requests and statistics every ten seconds. The statistics count one failure each time.</summary>
    internal async Task RunTrafficAsync(double hours, int requestsPerSecond, int savesPerHour)
    {
        var random = new Random(1);
        for (var interval = 1; interval <= hours * 360; interval++)
        {
            Clock.Advance(TimeSpan.FromSeconds(10));
            var requests = Enumerable.Range(0, 10 * requestsPerSecond).Select(_ => NewRequest(durationMs: 20 * random.NextDouble()));
            Stores.Traces.Add("node-1", requests.ToList());
            AddStatistics(10 * requestsPerSecond, failures: 1);
            if (interval % (360 / savesPerHour) == 0)
            {
                await SaveAfterAsync(TimeSpan.Zero);
            }
        }
    }

    internal Task SaveAfterAsync(TimeSpan delay)
    {
        Clock.Advance(delay);
        return History.SaveAsync(Snapshot);
    }

    /// <summary>Stops the portal in an orderly way, and starts it again with empty stores.</summary>
    internal async Task RestartAsync(Action? whileStopped = null)
    {
        await History.SaveAsync(Snapshot, isFinal: true);
        History.Dispose();
        whileStopped?.Invoke();
        Stores = CreateStores();
        History = Open(Options);
    }

    internal Task<IReadOnlyList<RequestTrace>> FindAsync(string traceId) => History.FindTracesAsync(traceId, CancellationToken.None);

    internal Task<IReadOnlyList<RequestTrace>> ReadAllTracesAsync(int limit = int.MaxValue) =>
        History.ReadTracesAsync(DateTimeOffset.MinValue, DateTimeOffset.MaxValue, _ => true, limit, CancellationToken.None);

    internal Task<IReadOnlyList<ClusterEvent>> ReadAllEventsAsync() =>
        History.ReadEventsAsync(DateTimeOffset.MinValue, DateTimeOffset.MaxValue, CancellationToken.None);

    internal Task<ActivityWindow> ReadActivityAsync(TimeSpan length) =>
        History.ReadActivityAsync(nodeId: null, Clock.Now - length, DateTimeOffset.MaxValue, CancellationToken.None);

    private LiveStores CreateStores() => new(new LiveCluster(), new TraceLog(), new EventLog(), new ActivityLog(Clock));
}
