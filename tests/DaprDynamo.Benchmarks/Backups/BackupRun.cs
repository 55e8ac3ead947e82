using System.ComponentModel;
using System.Diagnostics;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Backups;

/// <summary>The options of <see cref="BackupRun"/>.</summary>
/// <param name="Keys">The number of keys in the large backup, 1,000 or more. The small backup has a tenth as many.</param>
/// <param name="ValueSizeBytes">The size of each value in bytes of JSON.</param>
/// <param name="LoadRate">The requests per second that clients send during the backup.</param>
internal sealed record BackupOptions(int Keys, int ValueSizeBytes, int LoadRate);

/// <summary>
/// Backs up five nodes under load with the real tool, restores the file into three nodes, and compares every key. It compares the two rates
/// with those of a listing with values and of conditional batch creates, and the tool's memory with that for a tenth of the keys.
/// </summary>
internal sealed class BackupRun(BackupOptions options)
{
    private const double MinRateRatio = 0.5;
    internal const double MaxMemoryRatio = 1.25;
    private const int LoadConnections = 8;
    private const int ConcurrentBatches = 4;

    // The number of conditional creates that warm the nodes up, and the minimum number that is then measured.
    private const int MinCreateCount = 20_000;

    private static readonly TimeSpan MemorySampleInterval = TimeSpan.FromMilliseconds(20);
    private static readonly long StartedAt = Stopwatch.GetTimestamp();

    private readonly SampleKeys _all = new("all/", options.Keys, options.ValueSizeBytes);
    private readonly SampleKeys _tenth = new("tenth/", options.Keys / 10, options.ValueSizeBytes);

    /// <returns>The exit code: 1 if a key differs, a rate is below half of its reference, or the memory grows by over a quarter.</returns>
    internal async Task<int> RunAsync()
    {
        using var folder = new TempFolder();
        var backup = await MeasureBackupAsync(folder.Path);
        Console.WriteLine(Invariant($"file: {new FileInfo(Path.Combine(folder.Path, FileOf(_all))).Length / 1e6:0.0} MB"));
        var (restore, wrongCount) = await MeasureRestoreAsync(folder.Path);
        bool[] results = [Report("backup", "a listing with values", backup), Report("restore", "conditional batch creates", restore)];
        Console.WriteLine(Invariant($"keys that are missing or differ after the restore: {wrongCount:N0}"));
        return wrongCount == 0 && !results.Contains(false) ? 0 : 1;
    }

    /// <summary>Announces a step on standard error, because a run with a million keys takes many minutes.</summary>
    internal static void Announce(string step) =>
        Console.Error.WriteLine(Invariant($"{Stopwatch.GetElapsedTime(StartedAt).TotalSeconds,5:0} s  {step}"));

    private static string FileOf(SampleKeys keys) => $"{keys.Prefix.TrimEnd('/')}.backup";

    internal static Task<NodeCluster> StartClusterAsync(int nodes) => NodeCluster.StartAsync(new NodeClusterOptions { Nodes = nodes });

    internal static DaprDynamoClient ClientOf(NodeCluster cluster) =>
        new(cluster.Http, new DaprDynamoClientOptions { Nodes = [cluster.Nodes[0].Address.ToString()] });

    /// <summary>Runs the tool as a process, and samples its memory.</summary>
    internal static async Task<ToolCost> RunToolAsync(NodeCluster cluster, string folder, params string[] arguments)
    {
        Announce(string.Join(' ', arguments));
        var started = Stopwatch.GetTimestamp();
        await using var tool = ChildProcess.Start(
            "daprdynamo", "DaprDynamo.LocalCluster.dll", [.. arguments, "--address", cluster.Nodes[0].Address.ToString()], folder);
        var peakSizeBytes = 0L;
        while (!tool.HasExited)
        {
            try
            {
                peakSizeBytes = Math.Max(peakSizeBytes, tool.Usage.MemorySizeBytes);
            }
            catch (Exception failure) when (failure is InvalidOperationException or Win32Exception)
            {
                // The process has exited since the check.
            }

            await Task.Delay(MemorySampleInterval);
        }

        return await tool.WaitForExitAsync() == 0
            ? new ToolCost(Stopwatch.GetElapsedTime(started), peakSizeBytes, tool.Output.ToString())
            : throw new InvalidOperationException($"'{string.Join(' ', arguments)}' failed.\n{tool.Output}");
    }

    /// <summary>Writes the keys. Those without siblings are created unconditionally, which is several times faster.</summary>
    internal static Task FillAsync(DaprDynamoClient client, IEnumerable<Entry> all)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentBatches };
        var overwriting = new WriteOptions { Overwrites = true, OnRetry = reason => Announce($"retrying: {reason}") };
        return Parallel.ForEachAsync(all.Chunk(EntryWriter.MaxKeysPerBatch), parallel, async (entries, cancellationToken) =>
        {
            var batch = new KeyBatch();
            var creates = entries
                .Where(static entry => entry.Values.Count == 1)
                .ToDictionary(
                    static entry => entry.Key,
                    entry => batch.Create(entry.Key, entry.Values[0].Json, ValueExpiry.At(entry.Values[0].ExpiresAt)));
            await client.BatchAsync(batch, cancellationToken);
            var remaining = entries.Where(entry => creates.GetValueOrDefault(entry.Key) is not { Succeeded: true });
            await new EntryWriter(client, overwriting).WriteAsync(remaining.ToAsyncEnumerable(), cancellationToken);
        });
    }

    /// <returns>The keys per second.</returns>
    private static async Task<double> ListWithValuesAsync(DaprDynamoClient client, SampleKeys keys)
    {
        Announce($"listing {keys.Prefix}");
        var started = Stopwatch.GetTimestamp();
        for (var after = ""; after is not null;)
        {
            after = (await client.ListPageAsync<RawJson>(keys.Prefix, after, KeyApi.MaxPageLimit)).Next;
        }

        return keys.Count / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    /// <returns>The keys per second that were created.</returns>
    private static async Task<double> CreateInBatchesAsync(DaprDynamoClient client, SampleKeys keys)
    {
        Announce($"creating {keys.Prefix}");
        var started = Stopwatch.GetTimestamp();
        var createdCount = 0;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentBatches };
        await Parallel.ForEachAsync(keys.Entries.Chunk(EntryWriter.MaxKeysPerBatch), parallel, async (entries, cancellationToken) =>
        {
            var batch = new KeyBatch();
            var creates = Array.ConvertAll(entries, entry => batch.TryCreate(entry.Key, entry.Values[0].Json));
            await client.BatchAsync(batch, cancellationToken);
            Interlocked.Add(ref createdCount, creates.Count(create => create.Succeeded));
        });
        return createdCount / Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    /// <returns>The number of keys that are missing, surplus or different.</returns>
    private static async Task<int> CountWrongKeysAsync(DaprDynamoClient client, SampleKeys keys)
    {
        Announce("comparing");
        var number = 0;
        var wrongCount = 0;
        await foreach (var actual in new EntrySource(client, new SourceOptions { Prefix = keys.Prefix }).ReadAsync())
        {
            var expected = keys.EntryOf(number);
            var hasSameValues = actual.Values.Count == expected.Values.Count && actual.Values.ToHashSet().SetEquals(expected.Values);
            wrongCount += actual.Key == expected.Key && (hasSameValues || SampleKeys.IsChanging(number)) ? 0 : 1;
            number++;
        }

        return wrongCount + Math.Abs(keys.Count - number);
    }

    private async Task<Measurement> MeasureBackupAsync(string folder)
    {
        Announce("starting five nodes");
        await using var cluster = await StartClusterAsync(nodes: 5);
        var client = ClientOf(cluster);
        Announce("writing the keys");
        await FillAsync(client, _all.Entries.Concat(_tenth.Entries));
        using var stop = new CancellationTokenSource();
        var load = SendLoadAsync(client, stop.Token);
        try
        {
            await ListWithValuesAsync(client, _tenth);
            var small = await RunToolAsync(cluster, folder, "backup", FileOf(_tenth), "--prefix", _tenth.Prefix);
            var listingRate = await ListWithValuesAsync(client, _all);
            var large = await RunToolAsync(cluster, folder, "backup", FileOf(_all), "--prefix", _all.Prefix);
            return new Measurement(small, large, listingRate);
        }
        finally
        {
            await stop.CancelAsync();
            var (sent, failed) = await load;
            Console.WriteLine(Invariant($"load during the listings and backups: {sent:N0} requests, of which {failed:N0} failed"));
        }
    }

    private async Task<(Measurement Cost, int WrongCount)> MeasureRestoreAsync(string folder)
    {
        await using var cluster = await StartClusterAsync(nodes: 3);
        var client = ClientOf(cluster);
        await CreateInBatchesAsync(client, new SampleKeys("warm-up/", MinCreateCount, options.ValueSizeBytes));
        var small = await RunToolAsync(cluster, folder, "restore", FileOf(_tenth));
        var reference = new SampleKeys("reference/", Math.Max(MinCreateCount, _tenth.Count), options.ValueSizeBytes);
        var createRate = await CreateInBatchesAsync(client, reference);
        var large = await RunToolAsync(cluster, folder, "restore", FileOf(_all), "--keep-existing");
        return (new Measurement(small, large, createRate), await CountWrongKeysAsync(client, _all));
    }

    /// <summary>Reads and overwrites some of the keys until the token is cancelled.</summary>
    private async Task<(int Sent, int Failed)> SendLoadAsync(DaprDynamoClient client, CancellationToken stop)
    {
        var sent = 0;
        var failed = 0;
        while (!stop.IsCancellationRequested)
        {
            await SteadyLoad.SendAsync(LoadConnections, options.LoadRate, TimeSpan.FromSeconds(1), async connection =>
            {
                var number = Interlocked.Increment(ref sent);
                var key = _all.PickChangingKey();
                try
                {
                    await (connection % 2 == 0
                        ? client.OverwriteAsync(key, number, cancellationToken: CancellationToken.None)
                        : (Task)client.GetAsync<RawJson>(key, cancellationToken: CancellationToken.None));
                }
                catch (DaprDynamoException)
                {
                    Interlocked.Increment(ref failed);
                }
            });
        }

        return (sent, failed);
    }

    /// <summary>Prints a measurement.</summary>
    /// <returns>Whether it meets the targets.</returns>
    private bool Report(string command, string reference, Measurement measured)
    {
        var (small, large, referenceRate) = measured;
        var rate = _all.Count / large.Elapsed.TotalSeconds;
        Console.WriteLine(
            Invariant($"{command}: {_all.Count:N0} keys in {large.Elapsed.TotalSeconds:0.0} s, including the tool's start; ")
            + Invariant($"{rate:N0} per second is {rate / referenceRate:0.00} times the rate of {reference} ({referenceRate:N0})"));
        Console.WriteLine(
            Invariant($"{command}: peak memory {small.PeakSizeBytes >> 20} MiB for {_tenth.Count:N0} keys, ")
            + Invariant($"{large.PeakSizeBytes >> 20} MiB for {_all.Count:N0}"));
        return rate >= referenceRate * MinRateRatio && large.PeakSizeBytes <= small.PeakSizeBytes * MaxMemoryRatio;
    }

    internal readonly record struct ToolCost(TimeSpan Elapsed, long PeakSizeBytes, string Output);

    /// <summary>The costs of a command for a tenth of the keys and for all, and the keys per second of its reference operation.</summary>
    private readonly record struct Measurement(ToolCost Small, ToolCost Large, double ReferenceRate);
}
