using DaprDynamo.Backup;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Tests the backup of a real node that cannot repair its corrupt records, because their other replica is down.</summary>
[Trait("Tier", "CI")]
public sealed class UnreadKeyTests
{
    [Fact]
    public async Task Corrupt_records_fail_a_backup_and_are_skipped_and_counted_by_a_degraded_one()
    {
        await using var cluster = await TestCluster.StartAsync(2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        var entries = Numbered("k", 5);
        var writeOptions = new WriteOptions { RetryTimeout = TestTimeout.Max };
        await new EntryWriter(ClientOf(cluster), writeOptions).WriteAsync(entries.ToAsyncEnumerable());
        var folder = cluster[1].Host.Services.GetRequiredService<NodeOptions>().EffectiveDataDirectory;
        await cluster.StopAsync("node-2");
        await cluster.StopAsync("node-1");
        CorruptTwoRecords(folder);
        var node = await cluster.RestartAsync("node-1");
        var running = node.Host.Services.GetRequiredService<RunningNode>();
        await Poll.UntilAsync(() => running.Node.NotServingReason is null, () => node.Output(20));
        var strict = new SourceOptions { Scope = ReadScope.AllReplicas, RetryTimeout = TimeSpan.Zero };
        var lenient = new SourceOptions { Scope = ReadScope.ReachableReplicas, RetryTimeout = TestTimeout.Max };
        using var file = new MemoryStream();

        var degraded = await new BackupJob(ClientOf(cluster), lenient).RunAsync(file);
        var failure = await Assert.ThrowsAsync<DegradedClusterException>(
            () => new BackupJob(ClientOf(cluster), strict with { Prefix = "k00001" }).RunAsync(Stream.Null));

        Assert.EndsWith("No replica could read the key 'k00001'.", failure.Message, StringComparison.Ordinal);
        Assert.Equal("No replica could read 2 keys, of which the first is 'k00001'.", degraded.Warnings[^1]);
        Assert.Equal([TextOf(entries[0]), TextOf(entries[2]), TextOf(entries[3])], await ReadFileAsync(file.ToArray()));
    }

    private static DaprDynamoClient ClientOf(TestCluster cluster) => BackupRestoreTests.Clusters.ClientOf(cluster.Http, cluster[1].Address);

    private static void CorruptTwoRecords(string folder)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(folder, "store.db")};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "UPDATE records SET epoch = epoch + 1 WHERE CAST(key AS TEXT) IN ('k00001', 'k00004')";
        Assert.Equal(2, command.ExecuteNonQuery());
    }
}
