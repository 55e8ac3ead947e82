using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>Adds a node while clients read and write at a steady rate, and measures the copying and the clients' latency.</summary>
internal static class JoinPhase
{
    private const int RequestsPerSecond = 200;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static async Task<string> RunAsync(NodeCluster cluster, int valueSizeBytes, MemoryCgroups? cgroups)
    {
        using var load = StoreLoad.OfKeyApi(
            [.. cluster.Nodes.Select(node => node.Address)], connections: 8, keys: 1000, valueSizeBytes, firstClient: 1);
        await load.CreateKeysAsync();
        await load.MeasureReadWriteMixAsync(WarmUp);
        var before = await load.MeasureReadWriteMixAsync(WarmUp, RequestsPerSecond);

        var cpuBefore = cluster.ProcessorTime;
        var started = Stopwatch.GetTimestamp();
        var joining = cluster.Add($"node-{cluster.Nodes.Count + 1}");
        cgroups?.Confine(joining);
        joining.Start();
        var ready = LongStart.WaitUntilReadyAsync(joining);
        var parts = new List<RequestStatistics>();
        while (!ready.IsCompleted)
        {
            parts.Add(await load.MeasureReadWriteMixAsync(PollInterval, RequestsPerSecond));
        }

        await ready;
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var cpuSeconds = (cluster.ProcessorTime - cpuBefore).TotalSeconds;

        // The node builds its key index after the copy.
        await Poll.UntilAsync(
            () => NodeDatabase.CountRows(joining, "migration") == 0,
            () => joining.Output(lines: 20),
            progress: () => joining.ReadSizeBytes);
        var (keys, _, _, sizeBytes) = (await joining.GetAsync<StatsResponse>("/admin/stats")).Store;
        var mib = sizeBytes >> 20;
        var during = RequestStatistics.Combine(parts);
        return Invariant($"{keys:N0} keys and {mib} MiB in {seconds:0} s ({mib / seconds:0.0} MiB/s), {cpuSeconds:0} s of CPU; ")
            + Invariant($"{(double)joining.WrittenSizeBytes / sizeBytes:0.0} bytes written per byte stored; ")
            + Invariant($"p99 {during.LatencyMs(0.99):0} ms, {before.LatencyMs(0.99):0} ms before; {during.Failures} requests failed");
    }
}
