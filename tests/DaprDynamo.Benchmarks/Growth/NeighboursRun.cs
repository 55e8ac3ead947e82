using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>
/// Compares the CPU time of a page of ten keys, and of a get of an absent key, on three single nodes in interleaved rounds. The first node
/// has no other keys, the second has large values, and the third has tombstones that precede the ten keys.
/// </summary>
internal static class NeighboursRun
{
    private const int WarmUpRounds = 4;
    private const int RequestsPerRound = 4000;

    private static readonly string[] Names = ["alone", "beside 1,000 values of 300 kB", "behind 40,000 tombstones"];

    /// <summary>Runs the benchmark. Always returns exit code 0.</summary>
    /// <exception cref="InvalidOperationException">A request failed.</exception>
    public static async Task<int> RunAsync(int rounds)
    {
        var options = new NodeClusterOptions { Nodes = 1, MoreArguments = [NodeClusterOptions.LongRequestTimeout] };
        await using var alone = await NodeCluster.StartAsync(options);
        await using var large = await NodeCluster.StartAsync(options);
        await using var deleted = await NodeCluster.StartAsync(options);
        NodeCluster[] clusters = [alone, large, deleted];
        var value = new string('x', 300_000);
        await SendBatchesAsync(large, 1000, batchSize: 10, number => $$"""{"create":"r/{{number}}","value":"{{value}}"}""");
        await SendBatchesAsync(deleted, 40_000, batchSize: 500, number => $$"""{"create":"q/{{number}}","value":1}""");
        foreach (var cluster in clusters)
        {
            // Restart the node, which moves its keys from the write-ahead log to the database.
            await SendBatchesAsync(cluster, 10, batchSize: 10, number => $$"""{"create":"q/z{{number}}","value":1}""");
            await cluster.Nodes[0].StopAsync();
            await cluster.StartAllAsync();
        }

        await SendBatchesAsync(deleted, 40_000, batchSize: 500, number => $$"""{"delete":"q/{{number}}"}""");
        await CompareAsync("a page of 10 keys", clusters, rounds, 200, static _ => WireRequest.ForList("?prefix=q/"));
        await CompareAsync("a get of an absent key", clusters, rounds, 404, static number => WireRequest.ForKey("GET", $"r/no/{number}"));
        return 0;
    }

    private static async Task SendBatchesAsync(NodeCluster cluster, int count, int batchSize, Func<int, string> operationOf)
    {
        using var client = new KeyClient([cluster.Nodes[0].Address], 0);
        foreach (var batch in Enumerable.Range(0, count).Chunk(batchSize))
        {
            var operations = string.Join(',', batch.Select(operationOf));
            await client.RequireSuccessAsync(WireRequest.ForBatch($$"""{"operations":[{{operations}}]}"""));
        }
    }

    private static async Task CompareAsync(string title, NodeCluster[] clusters, int rounds, int status, Func<int, byte[]> requestOf)
    {
        var costs = Array.ConvertAll(clusters, _ => new List<double>());
        for (var round = 0; round < WarmUpRounds + rounds; round++)
        {
            foreach (var (i, cluster) in clusters.Index())
            {
                var before = cluster.ProcessorTime;
                await KeyClient.ForEachAsync([cluster.Nodes[0].Address], connections: 4, RequestsPerRound, SendAsync);
                costs[i].Add((cluster.ProcessorTime - before).TotalMicroseconds / RequestsPerRound);
            }

            async Task SendAsync(KeyClient client, int number)
            {
                var reply = await client.SendAsync(requestOf((round * RequestsPerRound) + number));
                if (reply?.Status != status)
                {
                    throw new InvalidOperationException($"A request failed: {reply?.Text ?? "no response"}");
                }
            }
        }

        var medians = Array.ConvertAll(costs, all => all.Skip(WarmUpRounds).Order().ElementAt(rounds / 2));
        foreach (var (i, median) in medians.Index())
        {
            Console.WriteLine(Invariant($"{title}, {Names[i]}: {median:0} µs of CPU, ratio {median / medians[0]:0.00}"));
        }
    }
}
