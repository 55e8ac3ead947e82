using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.WarmUp;

/// <summary>
/// Measures how soon a restarted cluster reaches its full rate of overwrites. The builds are measured one after the other, because a
/// waiting cluster would continue to compile its code.
/// </summary>
/// <param name="baselines">Folders with other builds of the node.</param>
/// <param name="seconds">How long each cluster is under load after its restart.</param>
/// <param name="connections">The number of clients.</param>
/// <param name="valueSizeBytes">The size of each value in bytes of JSON.</param>
internal sealed class WarmUpRun(IReadOnlyList<string> baselines, int seconds, int connections, int valueSizeBytes)
{
    private const int KeysPerClient = 100;
    private const double BytesPerMiB = 1024 * 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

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

    private static Task<RequestStatistics> OverwriteAsync(StoreLoad load) =>
        load.MeasureSessionsAsync(Interval, static client => client.OverwriteAsync(usesSharedKey: false));

    /// <returns>The number of failed requests.</returns>
    private async Task<long> MeasureAsync(string name, string program)
    {
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Program = [program] });
        using var load = StoreLoad.OfKeyApi(
            [.. cluster.Nodes.Select(node => node.Address)], connections, connections * KeysPerClient, valueSizeBytes);
        await load.CreateSessionsAsync();

        // This also warms up the clients, which would otherwise slow down the first build.
        await OverwriteAsync(load);
        load.Disconnect();
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync()));
        await cluster.StartAllAsync();
        var startupTime = cluster.ProcessorTime / cluster.Nodes.Count;

        List<(RequestStatistics Requests, TimeSpan ProcessorTime)> intervals = [];
        while (intervals.Count * Interval.TotalSeconds < seconds)
        {
            var before = cluster.ProcessorTime;
            var requests = await OverwriteAsync(load);
            intervals.Add((requests, cluster.ProcessorTime - before));
        }

        var rates = intervals.ConvertAll(static interval => interval.Requests.RequestsPerSecond);
        var costs = intervals.ConvertAll(static interval => interval.ProcessorTime.TotalMicroseconds / interval.Requests.Requests);
        var memoryMiB = cluster.Nodes.Average(static node => node.MemorySizeBytes) / BytesPerMiB;
        Console.WriteLine(
            Invariant($"{name}, per node: {startupTime.TotalSeconds:0.00} s of CPU until ready, {memoryMiB:0} MiB under load"));
        Console.WriteLine($"  overwrites per second, every {Interval.Seconds} s: {Join(rates)}");
        Console.WriteLine($"  CPU time per overwrite in µs: {Join(costs)}");
        Console.WriteLine(Invariant($"  the first interval reached {rates[0] / rates.Max():0.00} of the best one's rate"));
        var total = RequestStatistics.Combine(intervals.ConvertAll(static interval => interval.Requests));
        Console.WriteLine($"  in total: {total}");
        return total.Failures;

        static string Join(List<double> figures) => string.Join("  ", figures.Select(static figure => Invariant($"{figure:N0}")));
    }
}
