using System.Diagnostics;
using System.Text.Json;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Backups;

/// <summary>
/// Follows three nodes with the real tool during transfers between accounts. It measures the cost of that, a move to other permanent
/// settings, what the loss of all nodes costs, and the restore of a day's increments.
/// </summary>
/// <param name="duration">How long the nodes' CPU time and the tool's memory are measured.</param>
internal sealed class ContinuousBackupRun(int keyCount, int valueSizeBytes, TimeSpan duration)
{
    private const int TransfersPerSecond = 200;
    private const int Connections = 32;
    private const int AccountCount = 10_000;
    private const int IncrementsPerDay = 1440;
    private const int KeysPerGeneratedIncrement = 2000;

    // The shortest one, so that a few minutes show many pauses and files.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReferenceTime = TimeSpan.FromSeconds(20);

    private readonly SampleKeys _keys = new("all/", keyCount, valueSizeBytes);
    private int _transferCount;
    private int _failureCount;

    /// <returns>The exit code: 1 if a request fails while the tool follows, or the moved accounts differ.</returns>
    internal async Task<int> RunAsync()
    {
        using var folder = new TempFolder();
        using var store = new FolderStore(Directory.CreateDirectory(Path.Combine(folder.Path, "chain")).FullName);
        bool isCorrect;
        await using (var cluster = await BackupRun.StartClusterAsync(nodes: 3))
        {
            var client = BackupRun.ClientOf(cluster);
            BackupRun.Announce("writing the keys");
            await BackupRun.FillAsync(client, _keys.Entries);
            await TransferAsync(client, ReferenceTime);
            var referenceMs = await MeasureCpuMsPerTransferAsync(cluster, client, ReferenceTime);
            await using (var follower = await StartFollowerAsync(cluster, client, folder.Path))
            {
                isCorrect = await MeasureFollowerAsync(cluster, client, follower, referenceMs);
                isCorrect &= await MeasureMoveAsync(client, follower, folder.Path);
            }

            await MeasureLossAsync(cluster, client, store, folder.Path);
        }

        await MeasureRestoreOfDayAsync(store, folder.Path);
        return isCorrect ? 0 : 1;
    }

    private static async Task<DateTimeOffset> RestoreAsync(NodeCluster target, string folder, params string[] options)
    {
        var restored = await BackupRun.RunToolAsync(target, folder, ["restore", "chain", "--json", .. options]);
        var json = restored.Output.Split('\n').Single(static line => line.StartsWith('{'));
        return JsonElement.Parse(json).GetProperty("consistentAt").GetDateTimeOffset();
    }

    private static Task<Dictionary<string, int>> ReadAccountsAsync(DaprDynamoClient client) =>
        client.ListAsync<int>("accounts/").ToDictionaryAsync(static each => each.Key, static each => each.Value.Value).AsTask();

    private async Task<ChildProcess> StartFollowerAsync(NodeCluster cluster, DaprDynamoClient client, string folder)
    {
        BackupRun.Announce("following");
        string[] arguments =
            ["backup", "chain", "--follow", "--interval", $"{Interval.Seconds}s", "--address", cluster.Nodes[0].Address.ToString()];
        var follower = ChildProcess.Start("daprdynamo", "DaprDynamo.LocalCluster.dll", arguments, folder);
        await TransferDuringAsync(client, Poll.UntilAsync(() => follower.Output.Contains(".changes"), follower.Output.ToString));
        return follower;
    }

    private async Task<bool> MeasureFollowerAsync(NodeCluster cluster, DaprDynamoClient client, ChildProcess follower, double referenceMs)
    {
        const int Parts = 4;
        for (var part = 0; part < Parts; part++)
        {
            var cpuMs = await MeasureCpuMsPerTransferAsync(cluster, client, duration / Parts);
            Console.WriteLine(
                Invariant($"following: the nodes take {cpuMs / referenceMs:0.00} of their CPU time without it, ")
                + Invariant($"and the tool {follower.Usage.MemorySizeBytes >> 20} MiB"));
        }

        Console.WriteLine(Invariant($"{_failureCount:N0} of {_transferCount:N0} transfers have failed"));
        return _failureCount == 0;
    }

    private async Task<bool> MeasureMoveAsync(DaprDynamoClient client, ChildProcess follower, string folder)
    {
        await using var target = await NodeCluster.StartAsync(
            new NodeClusterOptions { Nodes = 5, MoreArguments = ["--Dynamo:Replicas=5", "--Dynamo:Partitions=1024"] });
        var restoring = CatchUpAsync();
        await TransferDuringAsync(client, restoring);
        var stoppedAt = Stopwatch.GetTimestamp();
        follower.SendTerminate();
        var exitCode = await follower.WaitForExitAsync();
        await RestoreAsync(target, folder, "--since", MomentText.Of(await restoring), "--yes");
        var downtime = Stopwatch.GetElapsedTime(stoppedAt);

        var (original, moved) = (await ReadAccountsAsync(client), await ReadAccountsAsync(BackupRun.ClientOf(target)));
        var isEqual = exitCode == 0 && original.ToHashSet().SetEquals(moved);
        Console.WriteLine(Invariant($"move: the writers stopped for {downtime.TotalSeconds:0.0} s; the accounts are equal: {isEqual}"));
        return isEqual;

        async Task<DateTimeOffset> CatchUpAsync()
        {
            var first = await RestoreAsync(target, folder, "--fast");
            return await RestoreAsync(target, folder, "--since", MomentText.Of(first), "--yes");
        }
    }

    /// <summary>Kills the nodes at the worst time: when the next increment is due.</summary>
    private async Task MeasureLossAsync(NodeCluster cluster, DaprDynamoClient client, FolderStore store, string folder)
    {
        await using var follower = await StartFollowerAsync(cluster, client, folder);
        var lastMoment = IncrementName.FindAll(await store.ListAsync(prefix: "", default))[0].Moment;
        await TransferAsync(client, lastMoment + Interval - DateTimeOffset.UtcNow - TimeSpan.FromSeconds(1));
        var killedAt = DateTimeOffset.UtcNow;
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));

        var moments = IncrementName.FindAll(await store.ListAsync(prefix: "", default)).ConvertAll(static increment => increment.Moment);
        Console.WriteLine(Invariant($"loss: the last moment is {(killedAt - moments[0]).TotalSeconds:0.0} s old"));
    }

    private async Task MeasureRestoreOfDayAsync(FolderStore store, string folder)
    {
        BackupRun.Announce("generating the increments of a day");
        var name = IncrementName.FindAll(await store.ListAsync(prefix: "", default))[0];
        var last = await new ChainReader(store, name.Full).VerifyAsync(name, default);
        for (var count = 0; count < IncrementsPerDay; count++)
        {
            var origin = new BackupOrigin(name.Moment, last.Prefix, last.ClusterId)
            {
                ConsistentAt = name.Moment.AddMilliseconds(1),
                Position = last.Position,
                Predecessor = last.Checksum,
            };
            name = name with { Moment = origin.ConsistentAt.Value };
            await using var file = File.Create(store.LocationOf(name.ToString()));
            last = await BackupFileWriter.WriteAllAsync(file, origin, PickChanges(), default);
        }

        await using var target = await BackupRun.StartClusterAsync(nodes: 1);
        var (elapsed, peakSizeBytes, _) = await BackupRun.RunToolAsync(target, folder, "restore", "chain", "--fast");
        Console.WriteLine(Invariant($"restore of {IncrementsPerDay:N0} increments: {elapsed.TotalSeconds:0} s, {peakSizeBytes >> 20} MiB"));
    }

    private IEnumerable<Entry> PickChanges() =>
        Enumerable.Range(0, KeysPerGeneratedIncrement).Select(_ => Random.Shared.Next(keyCount)).Distinct().Order().Select(_keys.EntryOf);

    private async Task<double> MeasureCpuMsPerTransferAsync(NodeCluster cluster, DaprDynamoClient client, TimeSpan time)
    {
        var (cpuBefore, countBefore) = (cluster.ProcessorTime, _transferCount);
        await TransferAsync(client, time);
        BackupRun.Announce(Invariant($"{(_transferCount - countBefore) / time.TotalSeconds:0} transfers per second"));
        return (cluster.ProcessorTime - cpuBefore).TotalMilliseconds / (_transferCount - countBefore);
    }

    private async Task TransferDuringAsync(DaprDynamoClient client, Task running)
    {
        while (!running.IsCompleted)
        {
            await TransferAsync(client, TimeSpan.FromSeconds(1));
        }

        await running;
    }

    private Task TransferAsync(DaprDynamoClient client, TimeSpan time) =>
        SteadyLoad.SendAsync(Connections, TransfersPerSecond, time, _ => TransferOnceAsync(client));

    private async Task TransferOnceAsync(DaprDynamoClient client)
    {
        var from = Random.Shared.Next(AccountCount);
        var transfer = new KeyTransaction();
        transfer.Increment(Invariant($"accounts/{from}"), -1);
        transfer.Increment(Invariant($"accounts/{(from + Random.Shared.Next(1, AccountCount)) % AccountCount}"), 1);
        Interlocked.Increment(ref _transferCount);
        try
        {
            await client.TransactAsync(transfer);
        }
        catch (DaprDynamoException failure)
        {
            BackupRun.Announce($"a transfer failed: {failure.Message}");
            Interlocked.Increment(ref _failureCount);
        }
    }
}
