using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Maintenance;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Checks that the database file shrinks after most of its records have been removed.</summary>
public sealed class StoreSizeTests : IDisposable
{
    private const int Records = 300;
    private const long Mebibyte = 1024 * 1024;
    private const long LargeSizeBytes = 16L * 1024 * 1024;
    private const long SmallSizeBytes = 8L * 1024 * 1024;

    private static readonly string LargeValue = new('x', 64 * 1024);
    private static readonly Key[] LargeKeys = [.. StoreKeys.Numbered("large-", Records)];

    private readonly StoreFolder _folder = new();
    private readonly FakeTimeProvider _time = new();

    private long FileSizeBytes => new FileInfo(_folder.DatabasePath).Length;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Idle_store_shrinks_its_file_after_deletes(bool isKilledAfterDeletes)
    {
        await using (var filled = Open(_folder))
        {
            await FillAsync(filled);
        }

        Assert.True(FileSizeBytes > LargeSizeBytes);
        await using var store = Open(_folder);
        await store.ChangeAllAsync(LargeKeys, _ => Tombstone());
        if (!isKilledAfterDeletes)
        {
            await WaitUntilSmallAsync(store, _folder);
            return;
        }

        using var killed = _folder.CopyAfterKill();
        await using var recovered = Open(killed);
        await WaitUntilSmallAsync(recovered, killed);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Deletes_reach_the_database_only_as_fast_as_it_shrinks()
    {
        // One chunk of the flush frees 8 MiB, and all of them 56 MiB.
        var keys = StoreKeys.Numbered("large-", 1000).ToList();
        await using (var filled = Open(_folder))
        {
            await filled.ChangeAllAsync(keys, Write(LargeValue));
        }

        await using var store = Open(_folder, maxUnusedSizeBytes: 4 * Mebibyte);
        await store.ChangeAllAsync(keys.Skip(100), _ => Tombstone());
        var maxUnusedSizeBytes = 0L;
        _time.Advance(SpaceReclaimer.CheckInterval);
        await Poll.UntilAsync(
            () =>
            {
                // Small steps, so that the periodic check does not shrink the file instead of the flush.
                _time.Advance(TimeSpan.FromMilliseconds(15));
                maxUnusedSizeBytes = Math.Max(maxUnusedSizeBytes, 4096 * _folder.ReadNumber("PRAGMA freelist_count"));
                return _folder.ReadNumber("SELECT count(*) FROM large_records") == 100;
            },
            () => "The deletes are not flushed.");

        Assert.InRange(maxUnusedSizeBytes, 3 * Mebibyte, 13 * Mebibyte);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Large_file_shrinks_before_a_quarter_of_it_is_unused()
    {
        await using (var filled = Open(_folder))
        {
            await filled.ChangeAllAsync(StoreKeys.Numbered("large-", 600), Write(LargeValue));
        }

        var fullSizeBytes = FileSizeBytes;
        await using var store = Open(_folder, maxUnusedSizeBytes: 4 * Mebibyte);
        await store.ChangeAllAsync(StoreKeys.Numbered("large-", 120), _ => Tombstone());

        await WaitUntilAsync(() => FileSizeBytes < fullSizeBytes - (3 * Mebibyte));
    }

    [Fact]
    public async Task Idle_store_removes_rows_that_free_little_space()
    {
        await using (var filled = Open(_folder))
        {
            await filled.ChangeRegisterAsync(Key("k"), _ => new(Record("v"), Register("v")), CancellationToken.None);
        }

        await using var store = Open(_folder);
        await store.ChangeRegisterAsync(Key("k"), _ => new(null, null), CancellationToken.None);

        await WaitUntilAsync(() => _folder.ReadNumber("SELECT (SELECT count(*) FROM records) + (SELECT count(*) FROM registers)") == 0);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Full_disk_keeps_a_reserve_with_which_deletes_free_space()
    {
        await using var store = SqliteStoreFactory.Open(
            new SqliteStoreOptions { Folder = _folder.FullPath }, new PartitionSpace(8), _time, NullLogger.Instance,
            readVolumeSpace: _ => ((30 * Mebibyte) - FileSizeBytes - new FileInfo(_folder.DatabasePath + "-wal").Length, 500 * Mebibyte));

        await Assert.ThrowsAsync<StoreFullException>(() => FillAsync(store));
        await Assert.ThrowsAsync<StoreFullException>(
            () => store.ChangeHintAsync("node-2", Key("k"), Write(LargeValue), CancellationToken.None).AsTask());
        Assert.InRange(FileSizeBytes, 13 * Mebibyte, 14 * Mebibyte);

        KeyChange[] together = [new(Key("new"), _ => new(Record(LargeValue), null)), new(Key("deleted"), _ => new(Tombstone(), null))];
        await store.ChangeRegistersAsync(together);
        Assert.Equal([true, false], together.Select(change => change.Failure is StoreFullException));

        await store.ChangeAllAsync(LargeKeys, _ => Tombstone());
        await WaitUntilSmallAsync(store, _folder);
        await store.ChangeAsync(Key("again"), Write(LargeValue), CancellationToken.None);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Small_file_on_a_nearly_full_disk_returns_the_space_of_removed_records()
    {
        var keys = StoreKeys.Numbered("small-", 10_000).ToList();
        await using (var filled = Open(_folder))
        {
            await ChangeInPartsAsync(filled, Write(new string('x', 60)));
        }

        Assert.InRange(FileSizeBytes, Mebibyte, 4 * Mebibyte);
        await using var store = SqliteStoreFactory.Open(
            new SqliteStoreOptions { Folder = _folder.FullPath }, new PartitionSpace(8), _time, NullLogger.Instance,
            readVolumeSpace: _ => (14 * Mebibyte, 200 * Mebibyte));

        await ChangeInPartsAsync(store, _ => null);

        await WaitUntilAsync(() => FileSizeBytes < Mebibyte / 2);

        async Task ChangeInPartsAsync(SqliteRecordStore target, RecordChange change)
        {
            foreach (var part in keys.Chunk(1000))
            {
                await target.ChangeAllAsync(part, change);
            }
        }
    }

    [Fact]
    public async Task Large_values_that_are_replaced_or_removed_leave_nothing_behind()
    {
        Key[] keys = [Key("replaced"), Key("removed")];
        await using (var store = Open(_folder))
        {
            foreach (var key in keys)
            {
                await store.ChangeRegisterAsync(key, _ => new(Record(LargeValue), Register(LargeValue)), CancellationToken.None);
                await store.ChangeHintAsync("node-2", key, Write(LargeValue), CancellationToken.None);
            }
        }

        await using (var store = Open(_folder))
        {
            await store.ChangeRegisterAsync(keys[0], _ => new(Record("v"), Register("v")), CancellationToken.None);
            await store.ChangeHintAsync("node-2", keys[0], Write("v"), CancellationToken.None);
            await store.ChangeRegisterAsync(keys[1], _ => new(null, null), CancellationToken.None);
            await store.ChangeHintAsync("node-2", keys[1], _ => null, CancellationToken.None);
        }

        Assert.Equal(0, _folder.Execute("DELETE FROM large_records; DELETE FROM large_registers; DELETE FROM large_hints"));
    }

    [Fact]
    public async Task Small_values_that_replace_no_large_value_run_no_delete()
    {
        var options = new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 0 };
        await SqliteStoreFactory.Open(options, OnePartition, _time, NullLogger.Instance).DisposeAsync();

        // Every statement that deletes a large value fails to compile, because it would run a trigger that refers to a missing table.
        _folder.Execute("""
            CREATE TRIGGER fails_records BEFORE DELETE ON large_records BEGIN DELETE FROM missing; END;
            CREATE TRIGGER fails_registers BEFORE DELETE ON large_registers BEGIN DELETE FROM missing; END;
            CREATE TRIGGER fails_hints BEFORE DELETE ON large_hints BEGIN DELETE FROM missing; END;
            """);
        await using var store = SqliteStoreFactory.Open(options, OnePartition, _time, NullLogger.Instance);

        await store.ChangeRegisterAsync(Key("k"), _ => new(Record("new"), Register("new")), CancellationToken.None);
        await store.ChangeRegisterAsync(Key("k"), _ => new(Record("changed"), Register("changed")), CancellationToken.None);
        await store.ChangeHintAsync("node-2", Key("k"), Write("new"), CancellationToken.None);

        Assert.Equal("changed", Value(Assert.Single(await store.ReadPageAsync(0, null, 10, CancellationToken.None)).Value));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Store_of_an_earlier_release_shrinks_its_file_when_opened()
    {
        await using (var store = Open(_folder))
        {
            await FillAsync(store);
        }

        // Earlier releases created the database without auto-vacuum, so their files cannot shrink while open.
        using (var connection = new SqliteConnection($"Data Source={_folder.DatabasePath};Pooling=False"))
        {
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA auto_vacuum = NONE; VACUUM;";
            command.ExecuteNonQuery();
        }

        await using (var store = Open(_folder))
        {
            await store.ChangeAllAsync(LargeKeys, static _ => null);
        }

        Assert.True(FileSizeBytes > LargeSizeBytes);
        await using (var store = Open(_folder))
        {
            Assert.Equal("stays", Value(await store.ReadAsync(Key("small"), CancellationToken.None)));
        }

        Assert.True(FileSizeBytes < SmallSizeBytes);
    }

    private static async Task FillAsync(SqliteRecordStore store)
    {
        await store.ChangeAsync(Key("small"), Write("stays"), CancellationToken.None);
        foreach (var key in LargeKeys)
        {
            await store.ChangeAsync(key, Write(LargeValue), CancellationToken.None);
        }
    }

    private SqliteRecordStore Open(StoreFolder folder, long maxUnusedSizeBytes = long.MaxValue) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = folder.FullPath, MaxUnusedSizeBytes = maxUnusedSizeBytes },
        new PartitionSpace(8), _time, NullLogger.Instance);

    /// <summary>Advances the time, without writing, until a condition holds.</summary>
    private Task WaitUntilAsync(Func<bool> condition) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(SpaceReclaimer.CheckInterval);
            return condition();
        },
        () => "The space has not come back.");

    private async Task WaitUntilSmallAsync(SqliteRecordStore store, StoreFolder folder)
    {
        await WaitUntilAsync(() => new FileInfo(folder.DatabasePath).Length < SmallSizeBytes);
        Assert.Equal("stays", Value(await store.ReadAsync(Key("small"), CancellationToken.None)));
    }
}
