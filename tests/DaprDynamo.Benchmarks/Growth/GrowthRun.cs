using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;
using static DaprDynamo.Benchmarks.Growth.LoadedCluster;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>
/// Compares the throughput of a cluster with many keys with that of a cluster with few, in interleaved rounds. It also measures the memory
/// usage with many keys.
/// </summary>
internal sealed class GrowthRun(LoadedClusterOptions options, int seconds, int rounds)
{
    private const int FewKeys = 10_000;

    /// <summary>Runs the benchmark. Returns exit code 0 if every measured request succeeded.</summary>
    public async Task<int> RunAsync()
    {
        var program = NodeClusterOptions.CurrentNodeProgram[0];
        var fewOptions = options with { Keys = FewKeys };
        await using var many = await StartAsync(options, program);
        await using var few = await StartAsync(fewOptions, program);
        using var manyLoad = await PrepareAsync(many, options);
        using var fewLoad = await PrepareAsync(few, fewOptions);
        var failures = await CompareAsync("gets", (few, fewLoad), (many, manyLoad), static (load, time) => load.MeasureGetsAsync(time));
        failures += await CompareAsync("puts", (few, fewLoad), (many, manyLoad), static (load, time) => load.MeasurePutsAsync(time));
        Console.WriteLine($"memory of the nodes: {string.Join(", ", many.Nodes.Select(node => $"{node.MemorySizeBytes >> 20} MiB"))}");
        return failures == 0 ? 0 : 1;
    }

    private static async Task<StoreLoad> PrepareAsync(NodeCluster cluster, LoadedClusterOptions options)
    {
        var clients = ClientsOf(cluster, options);
        await Parallel.ForEachAsync(clients, async (client, _) => await client.ReadClocksAsync());
        await WaitUntilIdleAsync(cluster);
        return new(clients);
    }

    /// <summary>Measures one workload on both clusters, and prints the ratios.</summary>
    /// <returns>The number of failed requests.</returns>
    private async Task<long> CompareAsync(
        string workload, (NodeCluster Cluster, StoreLoad Load) few, (NodeCluster Cluster, StoreLoad Load) many,
        Func<StoreLoad, TimeSpan, Task<RequestStatistics>> sendAsync)
    {
        var sides = new[] { few, many };
        var loads = Array.ConvertAll(sides, Func<TimeSpan, Task<RequestStatistics>> (side) => time => sendAsync(side.Load, time));
        await JitWarmUp.RunAsync(
            () => InterleavedLoad.MeasureAsync(loads, JitWarmUp.BurstDuration),
            () => few.Cluster.ProcessorTime + many.Cluster.ProcessorTime);
        var usedBefore = Array.ConvertAll(sides, side => side.Cluster.ProcessorTime);
        var results = await InterleavedLoad.MeasureAsync(loads, TimeSpan.FromSeconds(rounds * seconds));
        var failures = results.Sum(static result => result.Failures);
        foreach (var (i, keys) in new[] { FewKeys, options.Keys }.Index())
        {
            var costUs = (sides[i].Cluster.ProcessorTime - usedBefore[i]).TotalMicroseconds / results[i].Requests;
            Console.WriteLine(Invariant($"{workload}, {keys:N0} keys: {results[i].RequestsPerSecond:N0}/s, {costUs:0} µs of CPU each"));
        }

        var ratio = results[1].RequestsPerSecond / results[0].RequestsPerSecond;
        Console.WriteLine(Invariant($"{workload} keep {ratio:0.00} of their rate; {failures} failed"));
        return failures;
    }
}
