using System.Diagnostics.Metrics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Disk;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.Storage;

namespace DaprDynamo.Node.Telemetry;

/// <summary>The size of a node's store at one moment.</summary>
/// <param name="Keys">The keys of which the node holds a replica, without expired and deleted ones.</param>
/// <param name="SizeBytes">The size of the store's files, or of its records in memory.</param>
/// <param name="Volume">The volume of the data directory; null for a store in memory, or if the system does not report it.</param>
/// <param name="Space">The data and the space for more; null if the system does not report the free space.</param>
internal sealed record StoreUsage(long Keys, long SizeBytes, (long FreeBytes, long SizeBytes)? Volume, StoreSpace? Space)
{
    /// <summary>The use of the record cache; null for a store in memory, which has none.</summary>
    internal (long SizeBytes, long HitCount, long MissCount)? Cache { get; init; }

    internal int? DiskUsedPercent =>
        Volume is (var freeBytes, > 0 and var sizeBytes) ? ProblemLimits.DiskPercentOf(sizeBytes - freeBytes, sizeBytes) : null;
}

/// <summary>
/// Publishes the number of keys, the use of disk and cache, and the last backup. The store maintains its counts, so no record is read.
/// Samples are taken in the background, because a stalled disk would otherwise block the scrape that reports it.
/// </summary>
internal sealed class StoreMetrics : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly NodeOptions _options;
    private readonly RunningNode _running;
    private readonly BackgroundLoops _loops;
    private readonly LastBackup _lastBackup;
    private volatile StoreUsage? _latestUsage;

    public StoreMetrics(
        IMeterFactory meters, ServiceIdentity identity, NodeOptions options, RunningNode running, LastBackup lastBackup,
        BackgroundLoops loops)
    {
        _options = options;
        _running = running;
        _loops = loops;
        _lastBackup = lastBackup;
        var meter = meters.Create(NodeMeter.Options("DaprDynamo.Store", identity));
        Gauge("dynamo.keys", "{key}", "Keys of which this node holds a replica.", static usage => usage.Keys);
        Gauge("dynamo.store.size", "By", "Size of this node's store.", static usage => usage.SizeBytes);
        Gauge("dynamo.disk.free", "By", "Available space on the volume of the data directory.", static usage => usage.Volume?.FreeBytes);
        Gauge("dynamo.disk.size", "By", "Used plus available space of the data directory's volume.",
            static usage => usage.Volume?.SizeBytes);
        Gauge("dynamo.cache.size", "By", "Memory that the record cache uses.", static usage => usage.Cache?.SizeBytes);
        Counter("dynamo.cache.hits", "Lookups that the record cache has answered.", static usage => usage.Cache?.HitCount);
        Counter("dynamo.cache.misses", "Lookups that had to read the database.", static usage => usage.Cache?.MissCount);
        meter.CreateObservableGauge("dynamo.backup.last_complete", () => lastBackup.StartedAt?.ToUnixTimeSeconds() ?? 0, "s",
            "When the last complete backup that was reported to any member began, as a Unix time; 0 before the first.");

        void Gauge(string name, string unit, string description, Func<StoreUsage, long?> read) =>
            meter.CreateObservableGauge(name, () => Measure(read), unit, description);

        void Counter(string name, string description, Func<StoreUsage, long?> read) =>
            meter.CreateObservableCounter(name, () => Measure(read), "{lookup}", description);
    }

    /// <summary>The latest sample; null before the first one, and while the store cannot be measured.</summary>
    internal StoreUsage? LatestUsage => _latestUsage;

    internal async Task SampleAsync()
    {
        try
        {
            var store = await _running.Store.ReadStatisticsAsync(CancellationToken.None);
            var keys = Math.Max(0, store.LiveKeys - _running.Node.Admin.ExpiredKeyCount);
            var volume = _options.Storage == StorageKind.Memory ? null : DiskSpace.Read(_options.EffectiveDataDirectory);
            var cache = (_running.Store as SqliteRecordStore)?.ReadCacheUsage();
            _latestUsage = new StoreUsage(keys, store.SizeBytes, volume, ReadSpace()) { Cache = cache };
            await _lastBackup.SynchronizeStoreAsync();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            // Discard the sample. Either the disk is failing, which the metric dynamo.disk.faulty reports, or the store has been closed.
            _latestUsage = null;
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        _loops.RunAsync(new("store-metrics", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            // Sample on another thread and wait with the stopping token, so that shutdown does not hang if a stalled disk blocks the
            // sample.
            await Task.Run(SampleAsync, stopping).WaitAsync(stopping);
            loop.CompletePass();
            await loop.DelayAsync(Interval, stopping);
        }
    }

    private IEnumerable<Measurement<long>> Measure(Func<StoreUsage, long?> read) =>
        _latestUsage is { } usage && read(usage) is { } value ? [new Measurement<long>(value)] : [];

    private StoreSpace? ReadSpace() => _running.Store switch
    {
        SqliteRecordStore durable => durable.ReadSpace(),
        MemoryRecordStore inMemory => inMemory.ReadSpace(),
        _ => null,
    };
}
