using System.CommandLine;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Backups;

/// <summary>
/// Compares the nodes' CPU time for a restore with that for unconditional batch creates of equal entries. The three ways take turns on one
/// cluster, so that the growth of its databases, their flushes and the machine's load affect all alike.
/// </summary>
/// <param name="keyCount">The number of keys that each way writes in each round.</param>
/// <param name="valueSizeBytes">The size of each value in bytes of JSON.</param>
internal sealed class RestoreCpuRun(int keyCount, int valueSizeBytes)
{
    private const double MaxFastRatio = 1.5;
    private const int Rounds = 3;

    internal static Command CreateCommand(Option<int> valueSize)
    {
        Option<int> keys = new("--keys") { Description = "How many keys each restore writes", DefaultValueFactory = _ => 40_000 };
        Command command = new("restore-cpu", "Compare a restore's node CPU with batch creates; exit code 1 if --fast exceeds 1.5 times")
        {
            keys, valueSize,
        };
        command.SetAction((parsed, _) => new RestoreCpuRun(parsed.GetValue(keys), parsed.GetValue(valueSize)).RunAsync());
        return command;
    }

    private static Task CreateAsync(DaprDynamoClient client, IEnumerable<Entry> all)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = EntryWriter.MaxConcurrentBatches };
        return Parallel.ForEachAsync(all.Chunk(EntryWriter.MaxKeysPerBatch), parallel, async (entries, cancellationToken) =>
        {
            var batch = new KeyBatch();
            var creates = Array.ConvertAll(
                entries, entry => batch.Create(entry.Key, entry.Values[0].Json, ValueExpiry.At(entry.Values[0].ExpiresAt)));
            await client.BatchAsync(batch, cancellationToken);
            if (Array.Find(creates, static create => !create.Succeeded) is { } failed)
            {
                throw new InvalidOperationException("A create failed, so the reference would be too low.", failed.Failure);
            }
        });
    }

    private static async Task RestoreAsync(NodeCluster cluster, IEnumerable<Entry> entries, params string[] options)
    {
        using var folder = new TempFolder();
        var path = Path.Combine(folder.Path, "keys.backup");
        await using (var file = File.Create(path))
        await using (var writer = new BackupFileWriter(file, new(DateTimeOffset.UtcNow, Prefix: "", ClusterId: null)))
        {
            foreach (var entry in entries)
            {
                await writer.WriteAsync(entry);
            }

            await writer.CompleteAsync([]);
        }

        await BackupRun.RunToolAsync(cluster, folder.Path, ["restore", "keys.backup", "--keep-existing", .. options]);
    }

    /// <returns>The exit code. A default restore runs Paxos for each key, and has no target.</returns>
    private async Task<int> RunAsync()
    {
        await using var cluster = await BackupRun.StartClusterAsync(nodes: 3);
        var client = BackupRun.ClientOf(cluster);
        (string Name, Func<IEnumerable<Entry>, Task> WriteAsync)[] ways =
        [
            ("batch creates", entries => CreateAsync(client, entries)),
            ("restore --fast", entries => RestoreAsync(cluster, entries, "--fast")),
            ("restore", entries => RestoreAsync(cluster, entries)),
        ];
        var totals = new double[ways.Length];
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var turn in Enumerable.Range(0, ways.Length))
            {
                var way = (round + turn) % ways.Length;
                var before = cluster.ProcessorTime.TotalSeconds;
                await ways[way].WriteAsync(EntriesOf(Invariant($"{round}-{turn}/")));
                var seconds = cluster.ProcessorTime.TotalSeconds - before;
                BackupRun.Announce(Invariant($"{ways[way].Name} took {seconds:0.0} s of node CPU"));

                // The first round warms up the nodes.
                totals[way] += round == 0 ? 0 : seconds;
            }
        }

        foreach (var (way, seconds) in ways.Zip(totals).Skip(1))
        {
            Console.WriteLine(Invariant($"{way.Name}: {seconds / totals[0]:0.00} times the node CPU of batch creates"));
        }

        return totals[1] <= totals[0] * MaxFastRatio ? 0 : 1;
    }

    /// <summary>Returns entries with one value each, because a batch cannot create siblings.</summary>
    private IEnumerable<Entry> EntriesOf(string prefix) =>
        new SampleKeys(prefix, keyCount, valueSizeBytes).Entries.Select(static entry => entry with { Values = [entry.Values[0]] });
}
