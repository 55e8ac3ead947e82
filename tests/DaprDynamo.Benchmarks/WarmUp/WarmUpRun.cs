using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.WarmUp;

/// <summary>
/// Measures how soon a new cluster reaches its full speed under a load of four reads for every write. The builds are measured one after
/// the other, because a waiting cluster would continue to compile its code.
/// </summary>
/// <param name="baselines">Folders with other builds of the node.</param>
/// <param name="seconds">How long each cluster is under load.</param>
/// <param name="connections">The number of clients.</param>
/// <param name="valueSizeBytes">The size of each value in bytes of JSON.</param>
internal sealed class WarmUpRun(IReadOnlyList<string> baselines, int seconds, int connections, int valueSizeBytes)
{
    private const int IntervalSeconds = 3;

    // The keys are few, because creating them already warms up the cluster.
    private const int KeysPerClient = 10;

    /// <summary>Runs the benchmark. Returns exit code 0 if every request succeeded.</summary>
    public async Task<int> RunAsync()
    {
        var failures = await MeasureAsync("this build", NodeClusterOptions.CurrentNodeProgram[0]);
        foreach (var folder in baselines)
        {
            failures += await MeasureAsync(folder, Path.Combine(Path.GetFullPath(folder), "DaprDynamo.Node.dll"));
        }

        return failures == 0 ? 0 : 1;
    }

    /// <returns>The number of failed requests.</returns>
    private async Task<long> MeasureAsync(string name, string program)
    {
        var startedAt = Stopwatch.GetTimestamp();
        await using var cluster = await NodeCluster.StartAsync(
            new NodeClusterOptions { Program = [program], MoreArguments = [NodeClusterOptions.LongHeartbeatTimeout] });
        var startupTime = Stopwatch.GetElapsedTime(startedAt);
        using var load = StoreLoad.OfKeyApi(
            [.. cluster.Nodes.Select(node => node.Address)], connections, connections * KeysPerClient, valueSizeBytes);
        await load.CreateKeysAsync();

        var intervals = new List<RequestStatistics>();
        for (var elapsed = 0; elapsed < seconds; elapsed += IntervalSeconds)
        {
            intervals.Add(await load.MeasureReadWriteMixAsync(TimeSpan.FromSeconds(IntervalSeconds)));
        }

        var jitTime = await NodeMetrics.ReadJitTimeAsync(cluster) / cluster.Nodes.Count;
        var rates = intervals.Select(static interval => Invariant($"{interval.RequestsPerSecond:N0}"));
        Console.WriteLine(Invariant($"{name}: ready after {startupTime.TotalSeconds:0.0} s"));
        Console.WriteLine($"  requests per second, every {IntervalSeconds} s: {string.Join("  ", rates)}");
        var requestCount = intervals.Sum(static interval => interval.Requests);
        Console.WriteLine(Invariant($"  {requestCount:N0} requests in all; each node compiled for {jitTime.TotalSeconds:0.0} s"));
        return intervals.Sum(static interval => interval.Failures);
    }
}
