using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

public class SqliteRecordStoreTests : HintContract
{
    private readonly string _folder = Directory.CreateTempSubdirectory("daprdynamo-stores-").FullName;
    private int _opened;

    protected virtual int MaxLogSizeBytes => 1024 * 1024;

    protected override async Task<IRecordStore> OpenAsync(PartitionSpace space) => await SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = Path.Combine(_folder, $"{_opened++}"), ReadConnections = 2, MaxLogSizeBytes = MaxLogSizeBytes },
        space, TimeProvider.System, NullLogger.Instance, None);

    protected override void CleanUp() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Read_returns_the_last_committed_value_while_an_update_is_in_progress()
    {
        await Store.ChangeAsync(Key("k"), Write("before"), None);
        using var entered = new SemaphoreSlim(0);
        using var leave = new ManualResetEventSlim();
        var slow = Store.ChangeAsync(
            Key("k"),
            current =>
            {
                entered.Release();
                leave.Wait();
                return Write("after")(current);
            },
            None).AsTask();
        await entered.WaitAsync();
        var read = await Store.ReadAsync(Key("k"), None);
        leave.Set();
        await slow;
        Assert.Equal("before", Value(read));
        Assert.Equal("after", Value(await Store.ReadAsync(Key("k"), None)));
    }

    /// <summary>
    /// Requires SQLite 3.51.3 or later, because earlier versions can lose commits when SQLite resets its write-ahead log.
    /// </summary>
    [Fact]
    public void SQLite_version_is_recent_enough()
    {
        using var connection = new SqliteConnection("Data Source=:memory:");
        Assert.True(Version.Parse(connection.ServerVersion) >= new Version(3, 51, 3), connection.ServerVersion);
    }

    [Fact]
    public async Task More_concurrent_reads_than_connections_all_succeed()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        var reads = Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            for (var i = 0; i < 200; i++)
            {
                Assert.Equal("v", Value(await Store.ReadAsync(Key("k"), None)));
            }
        }));
        await Task.WhenAll(reads);
    }

    [Fact]
    public async Task Value_of_one_mebibyte_is_read_back_unchanged()
    {
        var value = new string('x', 1024 * 1024);
        await Store.ChangeAsync(Key("large"), Write(value), None);
        Assert.Equal(value, Value(await Store.ReadAsync(Key("large"), None)));
    }
}
