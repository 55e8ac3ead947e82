using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Restarts a node on a real data folder that an operator has restored from an older backup.</summary>
public sealed class RestoredFolderTests : IDisposable
{
    private const string NodeId = "node-3";

    private readonly TempFolder _folders = new();

    [Fact]
    public async Task Node_on_a_restored_folder_loses_no_acknowledged_write()
    {
        List<Key> keys = [.. Enumerable.Range(1, 40).Select(number => Key.FromText($"key {number}"))];
        var data = Path.Combine(_folders.Path, "data");
        var backup = Path.Combine(_folders.Path, "backup");
        await using var cluster = await LinkedCluster.StartAsync(
            3, nodeId => nodeId == NodeId ? Open(data) : new MemoryRecordStore(new PartitionSpace(16)));
        var clocks = await PutAllAsync(cluster, keys, "first", _ => VersionVector.Empty);

        await cluster.StopNodeAsync(NodeId);
        Copy(data, backup);
        await cluster.StartNodeAsync(NodeId, Open(data));
        await PutAllAsync(cluster, keys, "after the backup", key => clocks[key]);

        await cluster.StopNodeAsync(NodeId);
        Directory.Delete(data, recursive: true);
        Copy(backup, data);
        await cluster.StartNodeAsync(NodeId, Open(data));
        await PutAllAsync(cluster, keys, "after the restore", key => clocks[key]);

        foreach (var key in keys)
        {
            foreach (var nodeId in cluster.Walk)
            {
                // Retry the read, because the restored node rejects reads until it has copied its partitions from the other replicas again.
                OperationResult? read = null;
                await Poll.UntilAsync(
                    async () =>
                    {
                        read = await ExecuteAsync(cluster, nodeId, new ReadKey(key, 3));
                        return read.Status == OperationStatus.Found;
                    },
                    () => $"{nodeId} did not find the key: {read?.Status}");
                Assert.Equal(["after the backup", "after the restore"], LinkedCluster.ValuesOf(read!));
            }
        }
    }

    public void Dispose() => _folders.Dispose();

    private static SqliteRecordStore Open(string folder) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = folder },
        new PartitionSpace(16),
        TimeProvider.System,
        NullLogger.Instance,
        CancellationToken.None).GetAwaiter().GetResult();

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }
    }

    private static async Task<Dictionary<Key, VersionVector>> PutAllAsync(
        LinkedCluster cluster, List<Key> keys, string value, Func<Key, VersionVector> clockOf)
    {
        var clocks = new Dictionary<Key, VersionVector>();
        foreach (var key in keys)
        {
            var written = await ExecuteAsync(
                cluster, NodeId, WriteKey.Put(key, 3, System.Text.Encoding.UTF8.GetBytes(value), clockOf(key)));
            Assert.Equal(OperationStatus.Written, written.Status);
            clocks[key] = written.CausalContext;
        }

        return clocks;
    }

    private static Task<OperationResult> ExecuteAsync(LinkedCluster cluster, string at, KeyOperation operation) =>
        cluster[at].Keys.ExecuteAsync(operation, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
}
