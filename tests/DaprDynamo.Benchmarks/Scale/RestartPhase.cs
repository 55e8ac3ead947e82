using System.Diagnostics;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>
/// Measures what it costs three nodes when one of them is killed, misses a thousand writes, and restarts. CPU time and bytes are the sums
/// over all nodes, from the start of the process until it is ready.
/// </summary>
internal static class RestartPhase
{
    private const int MissedWrites = 1000;

    public static async Task<string> RunAsync(NodeCluster cluster, int valueSizeBytes)
    {
        var killed = cluster.Nodes[^1];
        var others = cluster.Nodes.SkipLast(1).ToList();
        await killed.KillAsync();
        using var client = new ManyKeysClient(new KeyClient([others[0].Address], 0), number: 0, MissedWrites, valueSizeBytes);
        await client.CreateKeysAsync();

        var cpuBefore = others.Sum(node => node.ProcessorTime.TotalSeconds);
        var readBefore = others.Sum(node => node.ReadSizeBytes);
        var started = Stopwatch.GetTimestamp();
        killed.Start();
        await LongStart.WaitUntilReadyAsync(killed);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var cpuSeconds = cluster.ProcessorTime.TotalSeconds - cpuBefore;
        var readMiB = (cluster.Nodes.Sum(node => node.ReadSizeBytes) - readBefore) >> 20;
        var diskMiB = new FileInfo(Path.Combine(killed.DataDirectory, "store.db")).Length >> 20;
        return Invariant($"ready after {seconds:0.0} s, {cpuSeconds:0.0} s of CPU, {readMiB} MiB read; ")
            + Invariant($"the node has {killed.MemorySizeBytes >> 20} MiB of memory and {diskMiB} MiB on disk");
    }
}
