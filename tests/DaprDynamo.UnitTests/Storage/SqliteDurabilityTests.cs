using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests which data survives closing and reopening a store, and which folders a store rejects.</summary>
public sealed class SqliteDurabilityTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Reopened_store_keeps_data_and_generation()
    {
        ulong generation;
        long lastSequence;
        StoreStatistics before;
        await using (var store = await OpenAsync())
        {
            generation = store.StorageGeneration;
            for (var i = 0; i < 20; i++)
            {
                await store.ChangeAsync(Key($"k{i}"), Write($"v{i}"), None);
                await store.ChangeHintAsync("node-2", Key($"k{i}"), Write($"h{i}"), None);
                await store.ChangeRegisterAsync(Key($"k{i}"), held => held with { Register = Register($"r{i}") }, None);
            }

            await store.ChangeAsync(Key("k0"), _ => Tombstone(), None);
            await store.ChangeAsync(Key("k1"), _ => null, None);
            await store.ChangeHintAsync("node-2", Key("k19"), _ => null, None);
            await store.WriteMetadataAsync("epoch", new byte[] { 4, 2 }, None);
            lastSequence = (await store.ReadHintsAsync("node-2", 0, 100, None))[^1].Sequence;
            before = await store.ReadStatisticsAsync(None);
        }

        await using var again = await OpenAsync();
        Assert.Equal(generation, again.StorageGeneration);
        Assert.Null(await again.ReadAsync(Key("k1"), None));
        Assert.True((await again.ReadAsync(Key("k0"), None))!.Versions.IsTombstone);
        for (var i = 2; i < 20; i++)
        {
            Assert.Equal($"v{i}", Value(await again.ReadAsync(Key($"k{i}"), None)));
        }

        Assert.Equal("r1", Text(await again.ReadRegisterAsync(Key("k1"), None)));
        Assert.Equal("h7", Value(await again.ReadHintAsync("node-2", Key("k7"), None)));
        Assert.Equal([4, 2], (await again.ReadMetadataAsync("epoch", None)) ?? []);
        var after = await again.ReadStatisticsAsync(None);
        Assert.Equal((18, 1, 19), (after.LiveKeys, after.Tombstones, after.Hints));
        Assert.Equal((before.LiveKeys, before.Tombstones, before.Hints), (after.LiveKeys, after.Tombstones, after.Hints));
        Assert.Equal(new Dictionary<string, long> { ["node-2"] = 19 }, await again.CountHintsAsync(None));
        // Add a hint to check that the reopened store does not reuse a sequence number. The highest number so far belonged to the hint for
        // k19, which was removed.
        await again.ChangeHintAsync("node-2", Key("new"), Write("v"), None);
        Assert.True((await again.ReadHintsAsync("node-2", lastSequence, 10, None)).Single().Sequence > lastSequence + 1);
    }

    [Fact]
    public async Task Clean_close_leaves_no_write_ahead_log()
    {
        await using (var store = await OpenAsync())
        {
            await store.ChangeAsync(Key("k"), Write("v"), None);
        }

        Assert.Equal(["store.db", "store.lock"], Directory.GetFiles(_folder.FullPath).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task Pending_changes_are_finished_on_close()
    {
        var store = await OpenAsync();
        var changes = Enumerable.Range(0, 500).Select(i => store.ChangeAsync(Key($"k{i}"), Write("v"), None).AsTask()).ToList();
        await store.DisposeAsync();
        Assert.All(changes, change => Assert.True(change.IsCompletedSuccessfully));
        await using var again = await OpenAsync();
        Assert.Equal(500, (await again.ReadStatisticsAsync(None)).LiveKeys);
    }

    [Fact]
    public async Task Stores_in_different_folders_have_different_disk_generation_numbers()
    {
        using var other = new StoreFolder();
        await using var store = await OpenAsync();
        await using var second = await OpenAsync(new SqliteStoreOptions { Folder = other.FullPath });
        Assert.NotEqual(store.StorageGeneration, second.StorageGeneration);
    }

    [Fact]
    public async Task Missing_folder_is_created()
    {
        await using var store = await OpenAsync(new SqliteStoreOptions { Folder = Path.Combine(_folder.FullPath, "a", "b") });
        await store.ChangeAsync(Key("k"), Write("v"), None);
        Assert.True(File.Exists(Path.Combine(_folder.FullPath, "a", "b", "store.db")));
    }

    [Fact]
    public async Task Store_with_a_different_number_of_partitions_is_rejected()
    {
        await using (var store = await OpenAsync())
        {
            await store.ChangeAsync(Key("k"), Write("v"), None);
        }

        var error = await Assert.ThrowsAsync<StoreMismatchException>(() => OpenAsync(partitions: 16));
        Assert.Contains("has 8 partitions, but this node is configured for 16", error.Message, StringComparison.Ordinal);
        await using var again = await OpenAsync();
        Assert.Equal("v", Value(await again.ReadAsync(Key("k"), None)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Folder_in_use_is_rejected_with_its_path_in_the_message()
    {
        var store = await OpenAsync();
        var error = await Assert.ThrowsAsync<StoreLockedException>(() => OpenAsync());
        Assert.Contains($"'{_folder.FullPath}' is in use by another process", error.Message, StringComparison.Ordinal);
        await store.ChangeAsync(Key("k"), Write("v"), None);
        await store.DisposeAsync();
        await using var again = await OpenAsync();
        Assert.Equal("v", Value(await again.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Database_of_another_application_is_rejected_and_left_unchanged()
    {
        _folder.Execute("CREATE TABLE theirs (a); INSERT INTO theirs VALUES (1)");
        await Assert.ThrowsAsync<StoreMismatchException>(() => OpenAsync());
        _folder.Execute("INSERT INTO theirs VALUES (2)");
    }

    [Fact]
    public async Task Unknown_format_version_is_rejected()
    {
        await (await OpenAsync()).DisposeAsync();
        _folder.Execute("PRAGMA user_version = 14");
        var error = await Assert.ThrowsAsync<StoreMismatchException>(() => OpenAsync());
        Assert.Contains("has format 14", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_keeps_the_format_of_the_previous_release_until_the_upgrade_is_final()
    {
        await (await OpenAsync()).DisposeAsync();
        Assert.Equal(12, ReadFormat());

        await using (var store = await OpenAsync())
        {
            await store.FinalizeUpgradeAsync("item", new byte[] { 1 }, CancellationToken.None);
        }

        await using (var store = await OpenAsync())
        {
            Assert.Equal([1], await store.ReadMetadataAsync("item", CancellationToken.None));
        }

        Assert.Equal(13, ReadFormat());

        // The last byte of user_version in SQLite's file header.
        byte ReadFormat() => File.ReadAllBytes(_folder.DatabasePath)[63];
    }

    /// <summary>While their upgrades are held, releases 0.5.0 to 0.8.0 keep formats 8 to 11.</summary>
    [Theory]
    [InlineData("8")]
    [InlineData("9")]
    [InlineData("10")]
    [InlineData("11")]
    public async Task Store_of_a_held_upgrade_opens_without_a_migration(string format)
    {
        await using (var store = await OpenAsync())
        {
            await store.ChangeAsync(Key("k"), Write("v"), None);
        }

        _folder.Execute($"PRAGMA user_version = {format}");

        await using (var store = await OpenAsync())
        {
            Assert.Null(store.RebuildStatus);
            Assert.NotNull(await store.ReadAsync(Key("k"), None));
        }

        Assert.Equal(12, File.ReadAllBytes(_folder.DatabasePath)[63]);
    }

    [Fact]
    public async Task Older_format_is_upgraded_atomically()
    {
        await using (var store = await OpenAsync())
        {
            await store.ChangeAsync(Key("k"), Write("v"), None);
        }

        // Revert the schema to format 4, and add a conflicting table that makes the upgrade fail partway.
        _folder.Execute(EarlierStoreFormats.RevertSql(4) + "CREATE TABLE registers (a)");
        await Assert.ThrowsAsync<StoreCorruptException>(() => OpenAsync());
        _folder.Execute("DROP TABLE registers");

        await using var upgraded = await OpenAsync();

        Assert.Equal("v", Value(await upgraded.ReadAsync(Key("k"), None)));
        Assert.Equal(0, Assert.Single(await upgraded.ScanAllAsync(StoreKeys.Query(new PartitionSpace(8), 1))).ExpiresAtMs);
        var changed = await upgraded.ChangeRegisterAsync(Key("k"), held => held with { Register = Register("1") }, None);
        Assert.Equal(("v", "1"), (Value(changed.Record), Text(changed.Register)));
    }

    [Fact]
    public async Task Upgrade_of_an_older_format_replays_the_logs_left_by_a_crash()
    {
        await using var store = await OpenAsync();
        await store.ChangeAsync(Key("k"), Write("v"), None);
        using var killed = _folder.CopyAfterKill();
        killed.Execute(EarlierStoreFormats.RevertSql(4));

        await using var upgraded = await OpenAsync(new SqliteStoreOptions { Folder = killed.FullPath });

        Assert.Equal("v", Value(await upgraded.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Invalid_settings_are_rejected_before_touching_the_folder()
    {
        var folder = Path.Combine(_folder.FullPath, "never");
        var options = new SqliteStoreOptions { Folder = folder };
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => OpenAsync(options with { ReadConnections = 0 }));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => OpenAsync(options with { WriteQueueCapacity = 0 }));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => OpenAsync(options with { MaxCommitSizeBytes = 0 }));
        await Assert.ThrowsAsync<ArgumentException>(() => OpenAsync(options with { Folder = " " }));
        Assert.False(Directory.Exists(folder));
    }

    private Task<SqliteRecordStore> OpenAsync(int partitions = 8) =>
        OpenAsync(new SqliteStoreOptions { Folder = _folder.FullPath }, partitions);

    private static Task<SqliteRecordStore> OpenAsync(SqliteStoreOptions options, int partitions = 8) =>
        SqliteRecordStore.OpenAsync(options, new PartitionSpace(partitions), TimeProvider.System, NullLogger.Instance, None);
}
