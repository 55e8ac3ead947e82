using System.Diagnostics;
using DaprDynamo.Backup.Files;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Backups;

/// <summary>
/// Takes consistent backups of three nodes with the real tool, while random keys are overwritten at half the peak rate. It reports the
/// pause and the slowest write, and compares the tool's memory with that for a tenth of the keys.
/// </summary>
internal sealed class ConsistentBackupRun(int keyCount, int valueSizeBytes)
{
    private const int PeakConnections = 64;

    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PeakTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(2);

    private readonly SampleKeys _all = new("all/", keyCount, valueSizeBytes);
    private readonly SampleKeys _tenth = new("tenth/", keyCount / 10, valueSizeBytes);
    private readonly string _value = new('x', valueSizeBytes);

    /// <returns>The exit code: 1 if a backup is inconsistent or lacks keys, a write fails, or the memory grows by over a quarter.</returns>
    internal async Task<int> RunAsync()
    {
        using var folder = new TempFolder();
        await using var cluster = await BackupRun.StartClusterAsync(nodes: 3);
        var client = BackupRun.ClientOf(cluster);
        BackupRun.Announce("writing the keys");
        await BackupRun.FillAsync(client, _all.Entries.Concat(_tenth.Entries));
        BackupRun.Announce("measuring the peak rate");
        await MeasurePeakRateAsync(client, WarmUpTime);
        var peakRate = await MeasurePeakRateAsync(client, PeakTime);
        Console.WriteLine(Invariant($"peak: {peakRate:N0} overwrites per second"));

        var small = await MeasureAsync(cluster, client, folder.Path, _tenth, peakRate / 2);
        var large = await MeasureAsync(cluster, client, folder.Path, _all, peakRate / 2);
        return small.IsCorrect && large.IsCorrect && large.PeakSizeBytes <= small.PeakSizeBytes * BackupRun.MaxMemoryRatio ? 0 : 1;
    }

    private async Task<double> MeasurePeakRateAsync(DaprDynamoClient client, TimeSpan duration)
    {
        var count = 0;
        await SteadyLoad.SendAsync(PeakConnections, rate: null, duration, async _ =>
        {
            var isWritten = await TryWriteAsync(client, _all);
            Interlocked.Add(ref count, isWritten ? 1 : 0);
        });
        return count / duration.TotalSeconds;
    }

    private async Task<(bool IsCorrect, long PeakSizeBytes)> MeasureAsync(
        NodeCluster cluster, DaprDynamoClient client, string folder, SampleKeys keys, double rate)
    {
        var path = Path.Combine(folder, $"{keys.Count}.backup");
        var running = BackupRun.RunToolAsync(cluster, folder, "backup", path, "--prefix", keys.Prefix);
        var latencies = await WriteDuringAsync(running, client, keys, rate);
        var (elapsed, peakSizeBytes, output) = await running;
        await using var file = File.OpenRead(path);
        var backup = await new BackupFileReader(file).VerifyAsync();
        var failedCount = latencies.Count(static latency => latency is null);

        Console.WriteLine(output.TrimEnd());
        Console.WriteLine(
            Invariant($"{keys.Count:N0} keys in {elapsed.TotalSeconds:0.0} s, with a peak memory of {peakSizeBytes >> 20} MiB; ")
            + Invariant($"{latencies.Length / elapsed.TotalSeconds:N0} overwrites per second, of which {failedCount:N0} failed ")
            + Invariant($"and the slowest took {latencies.Max()?.TotalMilliseconds:N0} ms"));
        return (backup.ConsistentAt is not null && backup.KeyCount == keys.Count && failedCount == 0, peakSizeBytes);
    }

    /// <summary>
    /// Starts writes at a fixed rate, so that they pile up in a pause as real ones do. It skips writes while those of a whole second are in
    /// flight, because a machine that has slowed down would otherwise never recover.
    /// </summary>
    /// <returns>Each write's latency; null if it has failed.</returns>
    private async Task<TimeSpan?[]> WriteDuringAsync(Task running, DaprDynamoClient client, SampleKeys keys, double rate)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var writes = new List<Task<TimeSpan?>>();
        var (dueCount, endedCount) = (0, 0);
        while (!running.IsCompleted)
        {
            for (; dueCount < Stopwatch.GetElapsedTime(startedAt).TotalSeconds * rate; dueCount++)
            {
                if (writes.Count - Volatile.Read(ref endedCount) < rate)
                {
                    writes.Add(Task.Run(TimeWriteAsync));
                }
            }

            await Task.Delay(SendInterval);
        }

        return await Task.WhenAll(writes);

        async Task<TimeSpan?> TimeWriteAsync()
        {
            var sentAt = Stopwatch.GetTimestamp();
            var isWritten = await TryWriteAsync(client, keys);
            Interlocked.Increment(ref endedCount);
            return isWritten ? Stopwatch.GetElapsedTime(sentAt) : null;
        }
    }

    private async Task<bool> TryWriteAsync(DaprDynamoClient client, SampleKeys keys)
    {
        try
        {
            await client.OverwriteAsync(keys.PickKey(), _value);
            return true;
        }
        catch (DaprDynamoException failure)
        {
            BackupRun.Announce($"a write failed: {failure.Message}");
            return false;
        }
    }
}
