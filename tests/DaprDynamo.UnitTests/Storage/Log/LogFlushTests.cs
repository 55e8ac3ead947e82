using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>Tests the throttling of the flush that moves the records of a full log into the database.</summary>
public sealed class LogFlushTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Log_flush_pauses_between_chunks_unless_the_next_write_ahead_log_is_full()
    {
        // The fake clock never advances, so the pause after the first chunk ends only when the second log is full.
        await using var store = SqliteStoreFactory.Open(
            new SqliteStoreOptions { Folder = _folder.FullPath, ReadConnections = 1, MaxLogSizeBytes = 64 * 1024 },
            OnePartition, new FakeTimeProvider(), NullLogger.Instance);
        var written = 0;
        while (CountInDatabase() == 0)
        {
            await store.ChangeAsync(Key($"k{written++}"), Write("v"), None);
        }

        Assert.InRange(written, 200, 500);
        Assert.Equal(128, CountInDatabase());

        var first = written;
        while (CountInDatabase() <= 128)
        {
            await store.ChangeAsync(Key($"k{written++}"), Write("v"), None);
        }

        Assert.InRange(written, first + 100, 3 * first);
        Assert.NotEqual(0, store.CompletedMaintenanceStepCount);
    }

    private long CountInDatabase()
    {
        using var connection = new SqliteConnection($"Data Source={_folder.DatabasePath};Pooling=False;Mode=ReadOnly");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM records";
        return (long)command.ExecuteScalar()!;
    }
}
