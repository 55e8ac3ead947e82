using System.CommandLine;
using System.Diagnostics;
using DaprDynamo.Benchmarks.Backups;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>
/// Measures the time and the nodes' CPU time of lists, through the typed client. The calls take turns, so that the machine's load affects
/// all alike.
/// </summary>
internal static class RangesRun
{
    private const int Rounds = 4;
    private const int ShortPageSize = 20;
    private const int PageSize = 100;

    private static readonly TimeSpan TurnDuration = TimeSpan.FromSeconds(1);

    internal static Command CreateCommand(Option<int> nodes, Option<int> keys, Option<string?> baseline)
    {
        Command command = new("ranges", "Compare the first and the last keys of a list, and a page of values with a batch of gets")
        {
            nodes, keys, baseline,
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(nodes), parsed.GetValue(keys), parsed.GetValue(baseline)));
        return command;
    }

    private static async Task RunAsync(int nodeCount, int keyCount, string? baselineFolder)
    {
        var options = new LoadedClusterOptions(nodeCount, keyCount, Connections: 32, ValueSizeBytes: 128, CacheFolder: null);
        await using var current = await LoadedCluster.StartAsync(options, NodeClusterOptions.CurrentNodeProgram[0]);
        await using var baseline = baselineFolder is null
            ? null
            : await LoadedCluster.StartAsync(options, Path.Combine(Path.GetFullPath(baselineFolder), "DaprDynamo.Node.dll"));
        List<Call> calls = [LastKeysOf(current), .. await CallsOfAsync(current, keyCount, "")];
        calls.AddRange(baseline is null ? [] : await CallsOfAsync(baseline, keyCount, ", baseline"));
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var call in calls)
            {
                await call.TakeTurnAsync(isWarmUp: round == 0);
            }
        }

        calls.ForEach(Console.WriteLine);
    }

    private static Call LastKeysOf(NodeCluster cluster)
    {
        var client = BackupRun.ClientOf(cluster);
        var newest = new ListOptions { IsReversed = true, Limit = ShortPageSize };
        return new("the last 20 keys", cluster, ShortPageSize, () => client.ListRangeAsync(new(), newest).CountAsync());
    }

    /// <summary>Returns the calls that every release serves.</summary>
    private static async Task<Call[]> CallsOfAsync(NodeCluster cluster, int keyCount, string suffix)
    {
        await LoadedCluster.WaitUntilIdleAsync(cluster);
        var client = BackupRun.ClientOf(cluster);
        var page = new ListOptions { Limit = PageSize };
        var keys = await client.ListRangeAsync(new(), page).ToListAsync();
        var first = new ListOptions { Limit = ShortPageSize };
        var fullPageSize = Math.Min(KeyApi.MaxPageLimit, keyCount - 1);
        return
        [
            new($"the first 20 keys{suffix}", cluster, ShortPageSize, () => client.ListRangeAsync(new(), first).CountAsync()),
            new($"a page of 100 values{suffix}", cluster, PageSize, () => client.ListRangeAsync<RawJson>(new(), page).CountAsync()),
            new($"a batch of the same gets{suffix}", cluster, PageSize, GetAllAsync),
            new($"a page of an export{suffix}", cluster, fullPageSize, () => ReadFullPageAsync(readsAllReplicas: false)),
            new($"a page of a backup{suffix}", cluster, fullPageSize, () => ReadFullPageAsync(readsAllReplicas: true)),
        ];

        async ValueTask<int> GetAllAsync()
        {
            var batch = new KeyBatch();
            var gets = keys.ConvertAll(key => batch.Get<RawJson>(key));
            await client.BatchAsync(batch);
            return gets.Count(get => get.Result.Exists);
        }

        // Nearly all pages of an export or a backup follow another one.
        async ValueTask<int> ReadFullPageAsync(bool readsAllReplicas) =>
            (await client.ListPageAsync<RawJson>(prefix: "", after: keys[0], KeyApi.MaxPageLimit, readsAllReplicas)).Entries.Count;
    }

    /// <param name="sendAsync">Returns the number of keys that it has received.</param>
    private sealed class Call(string name, NodeCluster cluster, int keyCount, Func<ValueTask<int>> sendAsync)
    {
        private TimeSpan _elapsed;
        private TimeSpan _processorTime;
        private int _count;

        public override string ToString() => Invariant($"{name}: {_elapsed.TotalMilliseconds / _count:0.00} ms, ")
            + Invariant($"{_processorTime.TotalMicroseconds / _count / keyCount:0.0} µs of CPU per key");

        internal async Task TakeTurnAsync(bool isWarmUp)
        {
            var usedBefore = cluster.ProcessorTime;
            var watch = Stopwatch.StartNew();
            var count = 0;
            for (; watch.Elapsed < TurnDuration; count++)
            {
                var received = await sendAsync();
                if (received != keyCount)
                {
                    throw new InvalidOperationException($"{name} returned {received} of {keyCount} keys.");
                }
            }

            if (!isWarmUp)
            {
                _elapsed += watch.Elapsed;
                _processorTime += cluster.ProcessorTime - usedBefore;
                _count += count;
            }
        }
    }
}
