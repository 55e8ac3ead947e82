using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Expiry;

/// <summary>The options of the <c>expiry</c> benchmark.</summary>
internal sealed record ExpiryOptions(
    int Nodes, int Keys, int PermanentKeys, int Connections, int ValueSizeBytes, int RequestsPerSecond, int GraceSeconds,
    int MaxWaitSeconds);

/// <summary>
/// Lets many values expire within one minute. Measures the effect on the latency of other requests, the time until the expired values are
/// purged, and the size of the data folders afterwards.
/// </summary>
internal sealed class ExpiryRun(ExpiryOptions options)
{
    private const int BatchSize = 100;
    private const double MaxSlowdown = 2;

    private static readonly TimeSpan ExpiryWindow = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Runs the benchmark. Returns exit code 1 if the p99 latency more than doubles during expiry, or the expired values are not purged.
    /// </summary>
    public async Task<int> RunAsync()
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            Nodes = options.Nodes,
            MoreArguments = [string.Create(CultureInfo.InvariantCulture, $"--Dynamo:TombstoneGraceSeconds={options.GraceSeconds}")],
        });
        var nodes = cluster.Nodes.Select(node => node.Address).ToList();
        using var load = StoreLoad.OfKeyApi(nodes, options.Connections, options.PermanentKeys, options.ValueSizeBytes);
        await load.PrepareAsync(TimeSpan.FromSeconds(10));
        var baselineSizeBytes = SizeBytesOf(cluster);
        Console.WriteLine($"{options.PermanentKeys:N0} keys without a TTL take {baselineSizeBytes >> 20} MiB");

        // 1. Create the expiring keys. Their TTLs leave time to measure the baseline latency before the first one expires.
        var expiryStart = await CreateAsync(nodes);
        Console.WriteLine($"With {options.Keys:N0} expiring keys, the nodes take {SizeBytesOf(cluster) >> 20} MiB");

        // 2. Measure the same mix of reads and writes twice: before the keys expire, and while they expire.
        await load.MeasureReadWriteMixAsync(ExpiryWindow / 2, options.RequestsPerSecond);
        var before = await load.MeasureReadWriteMixAsync(ExpiryWindow / 2, options.RequestsPerSecond);
        Console.WriteLine($"before:          {before}");
        if (expiryStart - DateTime.UtcNow is { Ticks: > 0 } early)
        {
            // Keep sending requests until the keys begin to expire, because idle connections would be closed.
            await load.MeasureReadWriteMixAsync(early, options.RequestsPerSecond);
        }

        var during = await load.MeasureReadWriteMixAsync(ExpiryWindow, options.RequestsPerSecond);
        Console.WriteLine($"during expiry:   {during}");

        // 3. Wait until the expired values are purged from the disks.
        var isPurged = await WaitUntilPurgedAsync(cluster, baselineSizeBytes);
        return isPurged && during.LatencyMs(0.99) <= MaxSlowdown * before.LatencyMs(0.99) ? 0 : 1;
    }

    private async Task<bool> WaitUntilPurgedAsync(NodeCluster cluster, long baselineSizeBytes)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            await Task.Delay(PollInterval);
            var stats = await Task.WhenAll(cluster.Nodes.Select(node => node.GetAsync<StatsResponse>("/admin/stats")));
            var left = stats.Sum(node => node.Tombstones.Waiting.Values.Sum());
            var sizeBytes = SizeBytesOf(cluster);
            var passed = Stopwatch.GetElapsedTime(started);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{passed.TotalSeconds,4:0} s after the last expiry: {stats.Sum(node => node.Tombstones.Reaped):N0} removed, "
                + $"{left:N0} wait, {sizeBytes >> 20} MiB on disk, {cluster.Nodes.Sum(node => node.MemorySizeBytes) >> 20} MiB of memory, "
                + $"{cluster.ProcessorTime.TotalSeconds:N0} s of processors"));
            var isPurged = left == 0 && sizeBytes <= 2 * baselineSizeBytes;
            if (isPurged || passed.TotalSeconds > options.MaxWaitSeconds)
            {
                return isPurged;
            }
        }
    }

    /// <summary>Creates the expiring keys, with expiry times that lie after the estimated end of the creation.</summary>
    /// <returns>When the keys begin to expire. The first 10,000 keys expire earlier, because they serve to make the estimate.</returns>
    private async Task<DateTime> CreateAsync(List<Uri> nodes)
    {
        // Time a first sample of keys to estimate how long creating all of them takes. The sample expires earlier than the rest.
        var sampleSize = Math.Min(options.Keys, 10_000);
        var started = Stopwatch.GetTimestamp();
        await CreateAsync(nodes, 0, sampleSize, DateTime.UtcNow + ExpiryWindow);
        var expiryStart = DateTime.UtcNow + (Stopwatch.GetElapsedTime(started) * (options.Keys * 1.5 / sampleSize)) + (ExpiryWindow * 2);
        await CreateAsync(nodes, sampleSize, options.Keys, expiryStart);
        Console.WriteLine(
            $"{options.Keys:N0} keys created in {Stopwatch.GetElapsedTime(started).TotalSeconds:N0} s; "
            + $"expiry begins at {expiryStart:HH:mm:ss} UTC");
        return expiryStart;
    }

    private Task CreateAsync(List<Uri> nodes, int from, int to, DateTime expiryStart) =>
        KeyClient.ForEachAsync(nodes, options.Connections, (to - from + BatchSize - 1) / BatchSize, async (client, batch) =>
        {
            var first = from + (batch * BatchSize);
            var operations = Enumerable.Range(first, Math.Min(BatchSize, to - first)).Select(key => OperationOf(key, expiryStart));
            var reply = await client.SendAsync(WireRequest.ForBatch($$"""{"operations":[{{string.Join(',', operations)}}]}"""));
            if (reply is not { Status: 200 } || reply.Body.Span.IndexOf("\"detail\""u8) >= 0)
            {
                throw new InvalidOperationException($"Keys were not created: {reply?.Status}.");
            }
        });

    private string OperationOf(int key, DateTime expiryStart)
    {
        var expiresAt = expiryStart + (ExpiryWindow * ((double)key / options.Keys));
        var seconds = Math.Ceiling((expiresAt - DateTime.UtcNow).TotalSeconds);
        return seconds < 1
            ? throw new InvalidOperationException("The first values expired before all were created.")
            : string.Create(
                CultureInfo.InvariantCulture,
                $$"""{"create":"ending/{{key}}","value":"{{new string('v', options.ValueSizeBytes - 2)}}","ttl":{{seconds}}}""");
    }

    private static long SizeBytesOf(NodeCluster cluster) =>
        cluster.Nodes.Sum(node => new DirectoryInfo(node.DataDirectory)
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(static file => file.Exists ? file.Length : 0));
}
