using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Log;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests the start of a store while another program, such as a virus scanner, has one of its files open.</summary>
public sealed class HeldFileTests
{
    [Theory]
    [InlineData("records-0.log")]
    [InlineData("store.db")]
    [Trait("Tier", "CI")]
    public async Task Held_file_is_named_and_not_called_corrupt(string name)
    {
        using var killed = await CrashAfterWriteAsync();
        var path = Path.Combine(killed.FullPath, name);

        using (Hold(path))
        {
            var error = Assert.Throws<StoreLockedException>(() => Open(killed));
            Assert.Contains(path, error.Message, StringComparison.Ordinal);
        }

        await using var store = Open(killed);
        Assert.Equal("v", Value(await store.ReadAsync(Key("k"), CancellationToken.None)));
    }

    [Fact]
    public async Task Store_opens_if_a_held_file_is_released_soon()
    {
        using var killed = await CrashAfterWriteAsync();
        using var held = Hold(Path.Combine(killed.FullPath, "records-0.log"));

        await using var store = Open(killed, path =>
        {
            // Release the file only after the first attempt has failed.
            using (held)
            {
                return LogFile.Open(path);
            }
        });

        Assert.Equal("v", Value(await store.ReadAsync(Key("k"), CancellationToken.None)));
    }

    private static FileStream Hold(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.None);

    private static SqliteRecordStore Open(StoreFolder folder, Func<string, ILogFile>? openLog = null) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = folder.FullPath }, OnePartition, TimeProvider.System, NullLogger.Instance, openLog);

    private static async Task<StoreFolder> CrashAfterWriteAsync()
    {
        using var folder = new StoreFolder();
        await using var store = Open(folder);
        await store.ChangeAsync(Key("k"), Write("v"), CancellationToken.None);
        return folder.CopyAfterKill();
    }
}
