using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Soak;

/// <summary>Takes the samples of a soak, which begins when this object is created.</summary>
internal sealed class SoakSampler(NodeCluster cluster, IReadOnlyList<SoakClient> clients, RequestStatistics statistics)
{
    private const int ReceiptReadingsPerSample = 10;

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private Totals _previous = new(TimeSpan.Zero, [.. cluster.Nodes.Select(static node => node.ProcessorTime)], Requests: 0, Failures: 0);

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Observes the cluster for a duration, and returns the sample at its end.</summary>
    public async Task<SoakSample> TakeAsync(SoakPhase phase, TimeSpan duration)
    {
        var receipts = await ReadMeanReceiptsAsync(duration);
        var (before, now) = (_previous, ReadTotals());
        _previous = now;

        // The time of a stopped node is zero.
        var cpuMs = now.ProcessorTimes.Zip(before.ProcessorTimes)
            .Sum(static pair => Math.Max((pair.First - pair.Second).TotalMilliseconds, 0));
        var ready = await ListReadyAsync();
        var stores = await Task.WhenAll(ready.Select(static node => node.GetAsync<StatsResponse>("/admin/stats")));
        return new(now.Elapsed, phase)
        {
            ReadyNodes = ready.Count,
            DiskSizeBytes = stores.Select(static stats => stats.Store.SizeBytes).DefaultIfEmpty().Max(),
            DataSizeBytes = Max(NodeDatabase.ReadUsedSizeBytes),
            MemorySizeBytes = Max(static node => node.MemorySizeBytes),
            OpenFiles = (int)Max(static node => node.OpenFileCount),
            Records = Max(static node => NodeDatabase.CountRows(node, "records")),
            Registers = Max(static node => NodeDatabase.CountRows(node, "registers")),
            Receipts = receipts,
            Cores = cpuMs / (now.Elapsed - before.Elapsed).TotalMilliseconds,
            CpuMsPerRequest = now.Requests > before.Requests ? cpuMs / (now.Requests - before.Requests) : 0,
            FailedRequests = now.Failures - before.Failures,
            Writes = clients.Sum(static client => client.WriteCount),
        };

        long Max(Func<NodeProcess, long> read) => ready.Select(read).DefaultIfEmpty().Max();
    }

    /// <summary>
    /// Between a sweep and a flush, the table goes from almost empty to twice its mean. Both keep in step with the samples, so one reading
    /// per sample would show the same two points of that cycle for many minutes.
    /// </summary>
    private async Task<long> ReadMeanReceiptsAsync(TimeSpan duration)
    {
        using var timer = new PeriodicTimer(duration / ReceiptReadingsPerSample);
        long total = 0;
        for (var reading = 0; reading < ReceiptReadingsPerSample; reading++)
        {
            await timer.WaitForNextTickAsync();
            var ready = await ListReadyAsync();
            total += ready.Select(static node => NodeDatabase.CountRows(node, "receipts")).DefaultIfEmpty().Max();
        }

        return total / ReceiptReadingsPerSample;
    }

    private ValueTask<List<NodeProcess>> ListReadyAsync() =>
        cluster.Nodes.ToAsyncEnumerable().Where((node, _) => node.IsReadyAsync()).ToListAsync();

    private Totals ReadTotals() => new(
        Elapsed, [.. cluster.Nodes.Select(static node => node.ProcessorTime)], clients.Sum(static client => client.RequestCount),
        statistics.Failures);

    private sealed record Totals(TimeSpan Elapsed, TimeSpan[] ProcessorTimes, long Requests, long Failures);
}
