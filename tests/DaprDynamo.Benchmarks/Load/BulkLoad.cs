using DaprDynamo.Benchmarks.Corpus;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>The options of the <c>load</c> benchmark.</summary>
internal sealed record BulkLoadOptions(int Nodes, int Keys, int Clients, string Storage);

/// <summary>
/// Writes real data to node processes through the public API, kills and restarts one node halfway through, and then reads every key back
/// through every node.
/// </summary>
internal static class BulkLoad
{

    /// <summary>Runs the benchmark. Returns exit code 0 if every node returns every value byte for byte.</summary>
    public static async Task<int> RunAsync(BulkLoadOptions options)
    {
        var entries = RealData.Take(options.Keys);
        Print(
            $"{entries.Count:N0} keys, {entries.Sum(entry => (long)entry.ValueJson.Length):N0} characters of values, "
            + $"{options.Nodes} nodes on {options.Storage}, {options.Clients} clients");
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { Nodes = options.Nodes, Storage = options.Storage });
        var addresses = cluster.Nodes.Select(node => node.Address).ToList();

        var writer = new BulkWriter(addresses, entries, options.Clients);
        var writing = writer.WriteAllAsync();
        await KillAndStartAgainAsync(cluster, writer, entries.Count, writing);
        await writing;
        Print($"writes: {writer.Statistics}; failed: {writer.FailedCount}, "
            + $"drafts with an unknown outcome: {writer.EntriesWithUnknownDraftOutcome.Count}");

        var wrong = writer.FailedCount;
        foreach (var node in cluster.Nodes)
        {
            var reader = new BulkReader(node.Address, entries, writer.EntriesWithUnknownDraftOutcome, options.Clients);
            await reader.ReadAllAsync();
            Print($"reads through {node.Id}: {reader.Statistics}; missing: {reader.MissingCount}, different: {reader.MismatchCount}");
            wrong += reader.MissingCount + reader.MismatchCount;
        }

        Print(wrong == 0 ? "every value is there, through every node" : $"FAILED: {wrong} values are missing or different");
        if (wrong > 0)
        {
            Console.WriteLine(cluster.Output(linesOfEach: 30));
        }

        return wrong == 0 ? 0 : 1;
    }

    private static async Task KillAndStartAgainAsync(NodeCluster cluster, BulkWriter writer, int keys, Task writing)
    {
        var victim = cluster.Nodes[cluster.Nodes.Count / 2];
        await WaitForWritesAsync(keys / 2);
        await victim.KillAsync();
        Print($"killed {victim.Id} after {writer.WrittenCount:N0} keys");
        await WaitForWritesAsync(keys * 3 / 4);
        await victim.RestartAsync();
        Print($"{victim.Id} is ready again after {writer.WrittenCount:N0} keys");

        // Waits until the given number of entries has been written. It has no timeout, because millions of keys can take long; the writer's
        // own retry limit bounds the wait.
        async Task WaitForWritesAsync(int count)
        {
            while (writer.WrittenCount < count && !writing.IsCompleted)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50));
            }
        }
    }

    private static void Print(string line) => Console.WriteLine(line);
}
