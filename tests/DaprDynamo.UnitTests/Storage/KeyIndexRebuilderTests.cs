using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests the background migration of a database from an earlier release's layout.</summary>
public sealed class KeyIndexRebuilderTests : IDisposable
{
    private const long TotalSizeBytes = 1L << 40;

    private static readonly PartitionSpace Space = new(16);
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly string Large = new('x', 20_000);

    private readonly StoreFolder _folder = new();
    private long _freeSizeBytes = TotalSizeBytes;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    public async Task Migration_keeps_all_data_and_indexes_the_live_keys(int format)
    {
        await CreateAsync(format, async store =>
        {
            await store.ChangeAllAsync(Numbered("small/", 100), Write("v"));
            await store.ChangeAllAsync(Numbered("large/", 10), Write(Large));
            await store.ChangeAllAsync(Numbered("deleted/", 10), _ => Tombstone());
            await store.ChangeRegisterAsync(Key("k"), _ => new(RecordWithExpiries(format >= 5 ? 7_000 : 0), Register(Large)), None);
            await store.ChangeHintAsync("node-2", Key("k"), Write(Large), None);
        });

        await using var migrated = await OpenAndMigrateAsync(_folder);

        var listed = await migrated.ScanAllAsync(Query(Space, 50));
        Assert.Equal(await migrated.ListFromRecordsAsync(Space), listed);
        Assert.Equal([Key("k"), .. Numbered("large/", 10), .. Numbered("small/", 100)], listed.Select(key => key.Key));
        Assert.Equal(Large, Value(await migrated.ReadAsync(Key("large/00009"), None)));
        Assert.Equal(format >= 5 ? Large : null, Text(await migrated.ReadRegisterAsync(Key("k"), None)));
        Assert.Equal(Large, Value(await migrated.ReadHintAsync("node-2", Key("k"), None)));
        Assert.Equal(10, (await migrated.ReadStatisticsAsync(None)).Tombstones);
        await migrated.AssertIndexIsRightAsync(Space, nowMs: 8_000);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Store_serves_writes_and_listings_after_each_step_and_resumes_there()
    {
        await CreateAsync(5, async store =>
        {
            await store.ChangeAllAsync(Numbered("k/", 9_000), Write("v"));
            await store.ChangeAllAsync(Numbered("k/", 120), Write(Large));
        });
        var expected = Numbered("k/", 9_000).ToDictionary(key => key, key => key < Key("k/00120") ? Large : "v");
        string?[] values = [null, "w", Large + "w"];
        var random = new Random(1);
        var starts = 0;
        for (var isComplete = false; !isComplete; starts++)
        {
            // The fake clock never advances, so each start runs exactly one step.
            await using var store = Open(_folder, new FakeTimeProvider());
            foreach (var key in Numbered("k/", 9_100).Where((_, i) => random.Next(i < 120 ? 30 : 500) == 0))
            {
                var value = values[random.Next(values.Length)];
                await store.ChangeAsync(key, value is null ? _ => Tombstone() : Write(value), None);
                expected[key] = value ?? "";
            }

            await store.WriteMetadataAsync("waits for the step", new byte[1], None);
            await AssertContentsAsync(store, expected);
            isComplete = store.RebuildStatus is null;
        }

        Assert.InRange(starts, 9, 14);
        await using var migrated = await OpenAndMigrateAsync(_folder);
        await AssertContentsAsync(migrated, expected);
    }

    [Theory]
    [InlineData(800)]
    [InlineData(1_500)]
    [InlineData(5_000)]
    [Trait("Tier", "CI")]
    public async Task Migration_reuses_the_space_of_the_values_that_it_moves(int valueSizeBytes)
    {
        await CreateAsync(5, store => store.ChangeAllAsync(Numbered("k/", 4_000_000 / valueSizeBytes), Write(new('x', valueSizeBytes))));
        var before = new FileInfo(_folder.DatabasePath).Length;

        await (await OpenAndMigrateAsync(_folder)).DisposeAsync();

        Assert.InRange(new FileInfo(_folder.DatabasePath).Length, 0, before * 1.2);
    }

    [Fact]
    public async Task Store_opens_on_a_nearly_full_disk_and_migrates_when_space_is_freed()
    {
        await CreateAsync(5, store => store.ChangeAllAsync(Numbered("k/", 10), Write(Large)));
        _freeSizeBytes = KeyIndexRebuilder.MinFreeSizeBytes - 1;
        var time = new FakeTimeProvider();

        await using var opened = Open(_folder, time);

        Assert.Equal(
            "The data directory is 0 % migrated. The migration continues when 32 MiB of disk space are free.", opened.RebuildStatus);
        await AssertContentsAsync(opened, Numbered("k/", 10).ToDictionary(key => key, _ => Large));
        Volatile.Write(ref _freeSizeBytes, TotalSizeBytes);
        await Poll.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(10));
                return opened.RebuildStatus is null;
            },
            () => opened.RebuildStatus!);
    }

    [Fact]
    public async Task Upgrade_without_any_free_space_names_the_remedy_and_loses_nothing()
    {
        await CreateAsync(5, store => store.ChangeAllAsync(Numbered("k/", 10), Write(Large)));
        var options = new SqliteStoreOptions { Folder = _folder.FullPath, MaxSizeBytes = new FileInfo(_folder.DatabasePath).Length };

        var error = Assert.Throws<StoreFullException>(
            () => SqliteStoreFactory.Open(options, Space, TimeProvider.System, NullLogger.Instance));

        Assert.Contains("Free 16 MiB of disk space", error.Message, StringComparison.Ordinal);
        await using var migrated = await OpenAndMigrateAsync(_folder);
        await AssertContentsAsync(migrated, Numbered("k/", 10).ToDictionary(key => key, _ => Large));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Corrupt_rows_neither_block_the_migration_nor_become_valid()
    {
        await CreateAsync(5, store => Task.WhenAll(Numbered("k/", 100).Select(key =>
            store.ChangeRegisterAsync(key, _ => new(Record(Large), Register(Large)), None).AsTask())));
        _folder.Execute("""
            UPDATE records SET epoch = epoch + 1 WHERE key = CAST('k/00001' AS BLOB);
            UPDATE records SET versions = zeroblob(5000) WHERE key = CAST('k/00002' AS BLOB);
            UPDATE records SET versions = x'' WHERE key = CAST('k/00003' AS BLOB);
            UPDATE records SET key = x'FF' WHERE key = CAST('k/00004' AS BLOB);
            UPDATE records SET partition = partition + 1 WHERE key = CAST('k/00005' AS BLOB);
            UPDATE registers SET seal = seal + 1 WHERE key = CAST('k/00006' AS BLOB);
            """);

        await using var migrated = await OpenAndMigrateAsync(_folder);

        foreach (var key in Numbered("k/", 4).Skip(1))
        {
            Assert.Equal(key, (await Assert.ThrowsAsync<StoreCorruptException>(() => migrated.ReadAsync(key, None).AsTask())).Key);
            Assert.True(await migrated.ReplaceCorruptAsync(key, Record("repaired"), None));
        }

        await Assert.ThrowsAsync<StoreCorruptException>(() => migrated.ReadAsync(Key("k/00005"), None).AsTask());
        Assert.Same(StoredRegister.Corrupt, await migrated.ReadRegisterAsync(Key("k/00006"), None));
        Assert.Equal(
            Numbered("k/", 100).Except([Key("k/00004"), Key("k/00005")]),
            (await migrated.ScanAllAsync(Query(Space, 500))).Select(listed => listed.Key));
    }

    [Theory]
    [InlineData(null, 500)]
    [InlineData(null, 7)]
    [InlineData("é/", 500)]
    [InlineData("é/001", 1)]
    [InlineData("\U0001F600/", 100)]
    [Trait("Tier", "CI")]
    public async Task Listing_before_the_migration_merges_the_records_with_newer_writes(string? prefix, int limit)
    {
        Key[] keys = [.. Numbered("a/", 400), .. Numbered("é/", 1200), .. Numbered("\uFFEE/", 200), .. Numbered("\U0001F600/", 400)];
        await CreateAsync(5, store => store.ChangeAllAsync(keys.Where((_, i) => i % 3 != 0), Write("v")));
        _freeSizeBytes = KeyIndexRebuilder.MinFreeSizeBytes - 1;
        await using var store = Open(_folder, new FakeTimeProvider());

        // Free the space again, so that the writes go to the memtable. The migration stays paused, because the fake clock never advances.
        Volatile.Write(ref _freeSizeBytes, TotalSizeBytes);
        await store.ChangeAllAsync(keys.Where((_, i) => i % 3 == 0), Write("new"));
        await store.ChangeAllAsync(keys.Where((_, i) => i % 700 < 100), _ => Tombstone());

        var listed = await store.ScanAllAsync(Query(Space, limit, prefix));

        Assert.NotNull(store.RebuildStatus);
        Assert.Equal(
            keys.Where((key, i) => i % 700 >= 100 && (prefix is null || key.Utf8.Span.StartsWith(Key(prefix).Utf8.Span))),
            listed.Select(key => key.Key));
    }

    [Fact]
    public async Task Listing_before_the_migration_lets_other_reads_overtake_it()
    {
        await CreateAsync(5, store => store.ChangeAllAsync(Numbered("k/", 10), Write("v")));
        _folder.Execute($"UPDATE records SET seal = {RowChecksum.Unreadable} WHERE key = CAST('k/00001' AS BLOB)");
        _freeSizeBytes = KeyIndexRebuilder.MinFreeSizeBytes - 1;
        await using var store = Open(_folder, new FakeTimeProvider());
        using var allQueued = new ManualResetEventSlim();
        var isOvertaken = false;

        var blocking = RunOnReaderThreadAsync(() => allQueued.Wait(None));
        var listing = store.ScanKeysAsync(Query(Space, 100), None).AsTask();
        var overtaking = RunOnReaderThreadAsync(() => isOvertaken = !listing.IsCompleted);
        allQueued.Set();
        await Task.WhenAll(blocking, listing, overtaking);

        Assert.True(isOvertaken);
        Assert.Equal(10, (await listing).Keys.Count);

        // The store's only reader thread runs the callback that reports the corrupt record.
        Task RunOnReaderThreadAsync(Action action) =>
            store.ReadPageAsync(Space.PartitionOf(Key("k/00001")), null, 100, None, onCorrupt: _ => action()).AsTask();
    }

    private static async Task AssertContentsAsync(SqliteRecordStore store, Dictionary<Key, string> expected)
    {
        var values = new Dictionary<Key, string?>();
        for (var partition = 0; partition < Space.Count; partition++)
        {
            foreach (var (key, record) in await store.ReadPageAsync(partition, null, int.MaxValue, None))
            {
                values[key] = Value(record);
            }
        }

        Assert.Equal(expected.Count, values.Count);
        Assert.DoesNotContain(expected, pair => values[pair.Key] != pair.Value);
        var listed = await store.ScanAllAsync(Query(Space, 500));
        Assert.True(listed.SequenceEqual(await store.ListFromRecordsAsync(Space)), "The listing differs from the records.");
    }

    private async Task CreateAsync(int format, Func<SqliteRecordStore, Task> fill)
    {
        await using (var store = Open(_folder, TimeProvider.System))
        {
            await fill(store);
        }

        _folder.Execute(EarlierStoreFormats.RevertSql(format));
    }

    private async Task<SqliteRecordStore> OpenAndMigrateAsync(StoreFolder folder)
    {
        var store = Open(folder, TimeProvider.System);
        await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
        return store;
    }

    private SqliteRecordStore Open(StoreFolder folder, TimeProvider time) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = folder.FullPath, ReadConnections = 1 }, Space, time, NullLogger.Instance,
        readVolumeSpace: _ => (Volatile.Read(ref _freeSizeBytes), TotalSizeBytes));
}
