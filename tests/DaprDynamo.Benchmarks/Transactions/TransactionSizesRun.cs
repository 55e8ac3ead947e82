using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Scale;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Transactions;

/// <summary>Measures how the cost of a transaction grows with its number of keys, on three nodes with the default timeouts.</summary>
internal static class TransactionSizesRun
{
    private const int WarmUpKeys = 20_000;

    // 10,000 such values and their operations nearly fill the 4 MiB of a request.
    private static readonly string Value = new('v', 340);

    private static readonly (string Name, Action<KeyTransaction, string> Add)[] Kinds =
    [
        ("create", static (transaction, key) => transaction.Create(key, Value)),
        ("overwrite", static (transaction, key) => transaction.Overwrite(key, Value)),
        ("get", static (transaction, key) => transaction.Get<string>(key)),
        ("delete", static (transaction, key) => transaction.Delete(key)),
    ];

    public static Command CreateCommand()
    {
        Option<int[]> sizes = new("--keys")
        {
            Description = "How many keys a transaction has",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [100, 1000, KeyApi.MaxTransactionOperations],
        };
        Option<string?> cgroup = new("--cgroup")
        {
            Description = "A writable memory cgroup, below which each node gets one of its own with 256 MiB",
        };
        Command command = new("transaction-sizes", "Measure time and memory of transactions up to their limits") { sizes, cgroup };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(sizes)!, parsed.GetValue(cgroup)));
        return command;
    }

    private static async Task RunAsync(int[] sizes, string? parentCgroup)
    {
        using var cgroups = parentCgroup is null ? null : new MemoryCgroups(parentCgroup);
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions());
        foreach (var node in cgroups is null ? [] : cluster.Nodes)
        {
            cgroups!.Confine(node);
            await node.StopAsync();
            await node.RestartAsync();
        }

        var client = TypedKeyClient.Connect(cluster.Http, cluster.Nodes.Select(static node => node.Address));
        for (var round = 0; round * Kinds.Length * sizes[0] < WarmUpKeys; round++)
        {
            await MeasureAsync(cluster, client, $"warm-up/{round}", sizes[0]);
        }

        Console.WriteLine("keys    operation        ms  µs per key  CPU µs per key  largest node, MiB");
        foreach (var size in sizes)
        {
            (await MeasureAsync(cluster, client, $"size/{size}", size)).ForEach(Console.WriteLine);
        }
    }

    /// <returns>A table row for each kind of operation.</returns>
    private static async Task<List<string>> MeasureAsync(NodeCluster cluster, DaprDynamoClient client, string prefix, int size)
    {
        var rows = new List<string>();
        foreach (var (name, add) in Kinds)
        {
            var transaction = new KeyTransaction();
            for (var number = 0; number < size; number++)
            {
                add(transaction, $"{prefix}/{number}");
            }

            var cpuBefore = CpuMicroseconds();
            var startedAt = Stopwatch.GetTimestamp();
            var result = await client.TransactAsync(transaction);
            var took = Stopwatch.GetElapsedTime(startedAt);
            if (!result.Committed)
            {
                throw new InvalidOperationException($"The transaction was rejected at {result.RejectedKey}.");
            }

            // An atomic read unlocks its keys after the response. This read waits for that, so that the CPU time includes it.
            await client.GetAsync<string>($"{prefix}/0", ReadConsistency.Strong);
            rows.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{size,-7} {name,-10} {took.TotalMilliseconds,8:0} {took.TotalMicroseconds / size,11:0} "
                + $"{(CpuMicroseconds() - cpuBefore) / size,15:0} {cluster.Nodes.Max(static node => node.MemorySizeBytes) >> 20,18}"));
        }

        return rows;

        double CpuMicroseconds() => cluster.ProcessorTime.TotalMicroseconds;
    }
}
