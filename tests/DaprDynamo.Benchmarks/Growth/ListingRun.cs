using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;
using static DaprDynamo.Benchmarks.Growth.LoadedCluster;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>
/// Lists all keys of a cluster that runs an earlier release, upgrades its nodes, and lists the keys again. It then compares the cost with
/// that of listing a cluster with a tenth of the keys.
/// </summary>
internal sealed class ListingRun(LoadedClusterOptions options, string baselineFolder)
{
    // The time for which a cluster lists keys before it is measured, so that JIT compilation has finished.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(6);

    /// <summary>Runs the benchmark. Returns exit code 2 if the earlier release is missing, and otherwise 0.</summary>
    /// <exception cref="InvalidOperationException">A listing failed or was incomplete.</exception>
    public async Task<int> RunAsync()
    {
        var baseline = Path.GetFullPath(Path.Combine(baselineFolder, "node", "DaprDynamo.Node.dll"));
        if (!File.Exists(baseline))
        {
            await Console.Error.WriteLineAsync($"{baseline} does not exist. Publish the earlier release's node there.");
            return 2;
        }

        Cost before, after;
        await using (var cluster = await StartAsync(options, baseline))
        {
            before = await MeasureAsync("baseline", cluster, options.Keys, repeats: 1);
            await UpgradeAsync(cluster);
            after = await MeasureAsync("this build", cluster, options.Keys, repeats: 1);
        }

        await using var small = await StartAsync(options with { Keys = options.Keys / 10 }, NodeClusterOptions.CurrentNodeProgram[0]);
        var tenth = await MeasureAsync("this build", small, options.Keys / 10, repeats: 10);
        Console.WriteLine(Invariant($"the baseline takes {before.Elapsed / after.Elapsed:0.0} times as long"));
        Console.WriteLine(Invariant($"the baseline takes {before.Processor / after.Processor:0.0} times the CPU"));
        Console.WriteLine(Invariant($"10 times the keys cost {after.Processor / tenth.Processor:0.0} times the CPU"));
        return 0;
    }

    private static async Task UpgradeAsync(NodeCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync();
            var sizeBefore = SizeMiBOf(node);
            node.Program = NodeClusterOptions.CurrentNodeProgram;
            var started = Stopwatch.GetTimestamp();
            await node.RestartAsync();
            var readyAfter = Stopwatch.GetElapsedTime(started);
            await Poll.UntilAsync(() => node.OutputContains("Finished migrating"), () => node.Output(20));
            var migratedAfter = Stopwatch.GetElapsedTime(started);
            Console.WriteLine(
                Invariant($"{node.Id}: ready after {readyAfter.TotalSeconds:0.0} s, ")
                + Invariant($"migrated after {migratedAfter.TotalSeconds:0.0} s, {sizeBefore} to {SizeMiBOf(node)} MiB"));
        }

        static long SizeMiBOf(NodeProcess node) => new FileInfo(Path.Combine(node.DataDirectory, "store.db")).Length >> 20;
    }

    /// <summary>Reads pages of 1,000 keys until the last one, or until the time limit.</summary>
    /// <returns>The number of keys.</returns>
    private static async Task<int> ListAsync(KeyClient client, TimeSpan timeLimit)
    {
        var started = Stopwatch.GetTimestamp();
        var count = 0;
        for (var next = ""; next is not null && Stopwatch.GetElapsedTime(started) < timeLimit;)
        {
            var reply = await client.RequireSuccessAsync(WireRequest.ForList($"?limit=1000&after={Uri.EscapeDataString(next)}"));
            using var page = JsonDocument.Parse(reply.Body);
            count += page.RootElement.GetProperty("keys").GetArrayLength();
            next = page.RootElement.GetProperty("next").GetString();
        }

        return count;
    }

    private async Task<Cost> MeasureAsync(string build, NodeCluster cluster, int keys, int repeats)
    {
        using var client = new KeyClient([cluster.Nodes[0].Address], 0);
        for (var warmUp = Stopwatch.StartNew(); warmUp.Elapsed < WarmUp;)
        {
            await ListAsync(client, WarmUp - warmUp.Elapsed);
        }

        await WaitUntilIdleAsync(cluster);
        var expected = keys / options.Connections * options.Connections;
        var usedBefore = cluster.ProcessorTime;
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < repeats; i++)
        {
            var count = await ListAsync(client, TimeSpan.MaxValue);
            if (count != expected)
            {
                throw new InvalidOperationException($"The listing returned {count} of {expected} keys.");
            }
        }

        var cost = new Cost(Stopwatch.GetElapsedTime(started) / repeats, (cluster.ProcessorTime - usedBefore) / repeats);
        var microsecondsPerKey = cost.Processor.TotalMicroseconds / expected;
        Console.WriteLine(Invariant(
            $"{build}: {expected:N0} keys in {cost.Elapsed.TotalSeconds:0.00} s, {microsecondsPerKey:0.0} µs of CPU each"));
        return cost;
    }

    private readonly record struct Cost(TimeSpan Elapsed, TimeSpan Processor);
}
