using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests that a store detects a corrupt key index, lists correctly without it, and rebuilds it.</summary>
public sealed class KeyIndexRepairTests : IDisposable
{
    private const int Mebibyte = 1024 * 1024;
    private const long TotalSizeBytes = 1L << 40;
    private const string OneKeySql = "key = CAST('k/00500' AS BLOB)";

    private static readonly PartitionSpace Space = new(16);
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();
    private readonly FakeTimeProvider _time = new();

    // The disk space that the database may occupy. As on a real disk, the free space grows when the file shrinks.
    private long _capacityBytes = TotalSizeBytes;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("key = x'6B2F3030353030FF'")]
    [InlineData("key = CAST('k/00500x' AS BLOB)")]
    [InlineData("siblings = 0")]
    [InlineData("values_size_bytes = 1")]
    [InlineData("changed_at_ms = 7")]
    [InlineData("expires_at_ms = 1")]
    [Trait("Tier", "CI")]
    public async Task Listing_that_meets_a_corrupt_row_is_right_and_starts_a_rebuild(string assignmentSql)
    {
        await FillAsync();
        Assert.Equal(1, _folder.Execute($"UPDATE live_keys SET {assignmentSql} WHERE {OneKeySql}"));
        await using (var store = Open(_folder))
        {
            await AssertListingAsync(store, 1000);

            Assert.StartsWith("The key index was corrupt, and is ", store.RebuildStatus, StringComparison.Ordinal);
            await WaitForRebuildAsync(store, 1000);
        }

        // The old index had intact pages, so it was dropped, and its space is free again.
        Assert.ThrowsAny<SqliteException>(() => _folder.Execute("SELECT * FROM abandoned_keys_0"));
    }

    [Theory]
    [InlineData('a', false)]
    [InlineData('z', true)]
    public async Task Corrupt_key_that_misleads_a_seek_hides_no_key(char corruption, bool isReversed)
    {
        // The index has one page, so a binary search starts at the middle key. Once that is out of order, it skips half of the keys.
        await FillAsync(count: 21);
        var bytes = await File.ReadAllBytesAsync(_folder.DatabasePath);
        var page = bytes.Chunk(4096).Index().First(page => IsIndexPage(page.Item, "k/00010"u8));
        bytes[(page.Index * 4096) + page.Item.AsSpan().IndexOf("k/00010"u8)] = (byte)corruption;
        await File.WriteAllBytesAsync(_folder.DatabasePath, bytes);
        await using var store = Open(_folder);

        var listed = await store.ScanAllAsync(Query(Space, 100) with { Range = new(Key("k/")) { IsReversed = isReversed } });

        Assert.Equal(isReversed ? Numbered("k/", 21).Reverse() : Numbered("k/", 21), listed.Select(each => each.Key));
        Assert.NotNull(store.RebuildStatus);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public async Task Ranges_of_flushed_and_newer_keys_agree_with_a_sorted_set(bool hasIndex)
    {
        var model = new RangeModel(Space, new Random(TestSeed.Value));
        await using (var filling = Open(_folder))
        {
            await model.ChangeAsync(filling, 1500);
        }

        // The clock stands still, so a rebuild does not finish.
        _folder.Execute($"UPDATE live_keys SET siblings = 2 WHERE NOT {hasIndex}");
        await using var store = Open(_folder);
        await model.AssertScansAgreeAsync(store, 50);
        await model.ChangeAsync(store, 300);
        await model.AssertScansAgreeAsync(store, 100);

        Assert.Equal(hasIndex, store.RebuildStatus is null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "Release")]
    public async Task Reverse_scan_passes_30000_deleted_keys_at_the_end_of_its_range(bool hasIndex)
    {
        await FillAsync(count: 30_010);
        _folder.Execute($"UPDATE live_keys SET siblings = 2 WHERE NOT {hasIndex}");
        await using var store = Open(_folder);
        await store.ChangeAllAsync(Numbered("k/", 30_010).Skip(10), _ => Tombstone());
        var query = Query(Space, 500) with { Range = new(Key("k/")) { IsReversed = true }, MaxScannedKeys = 4096 };

        Assert.Equal(Numbered("k/", 10).Reverse(), (await store.ScanAllAsync(query)).Select(listed => listed.Key));
    }

    [Theory]
    [InlineData("startup")]
    [InlineData("listing")]
    [InlineData("write")]
    [Trait("Tier", "CI")]
    public async Task Corrupt_page_fails_no_request_and_no_restart(string foundBy)
    {
        await FillAsync();
        _folder.OverwritePages(static page => IsIndexPage(page, "k/00500"u8));
        await using (var store = Open(_folder, isCheckedAtStartup: foundBy == "startup", hasLog: false))
        {
            await (foundBy switch
            {
                "listing" => AssertListingAsync(store, 1000),
                "write" => store.ChangeAsync(Key("k/00500"), Write("new"), None).AsTask(),
                _ => Task.CompletedTask,
            });

            Assert.NotNull(store.RebuildStatus);
            await store.ChangeAllAsync(Numbered("k/", 600), _ => Tombstone());
            await WaitForRebuildAsync(store, 400);
        }

        await using var reopened = Open(_folder, isCheckedAtStartup: true);
        await AssertListingAsync(reopened, 400);
        Assert.Null(reopened.RebuildStatus);
    }

    [Fact]
    public async Task Corrupt_records_are_rejected_at_startup_even_if_the_index_is_corrupt_too()
    {
        await FillAsync();
        _folder.OverwritePages(static page => page.AsSpan().IndexOf("k/00500"u8) >= 0);

        Assert.Throws<StoreCorruptException>(() => Open(_folder, isCheckedAtStartup: true));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public async Task Deletes_let_the_rebuild_continue_on_a_nearly_full_disk(bool canShrink)
    {
        await FillAsync();
        await using (var filling = Open(_folder))
        {
            await filling.ChangeAllAsync(Numbered("large/", 8), Write(new string('x', Mebibyte)));
        }

        if (canShrink)
        {
            _folder.Execute($"UPDATE live_keys SET siblings = 2 WHERE {OneKeySql}");
        }
        else
        {
            _folder.OverwritePages(static page => IsIndexPage(page, "k/00500"u8));
        }

        LeaveFreeOnDisk(KeyIndexRebuilder.MinFreeSizeBytes - (4 * Mebibyte));
        await using var store = Open(_folder, hasLog: false);
        await AssertListingAsync(store, 1008);
        await Poll.UntilAsync(() => store.RebuildStatus!.EndsWith("are free.", StringComparison.Ordinal), () => store.RebuildStatus!);

        await store.ChangeAllAsync(Numbered("large/", 8), _ => Tombstone());

        await WaitForRebuildAsync(store, 1000);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Writes_that_bypassed_a_corrupt_index_are_listed_after_a_crash()
    {
        await FillAsync();
        _folder.Execute($"UPDATE live_keys SET siblings = 2 WHERE {OneKeySql}");

        // The rebuild cannot start on a nearly full disk, and writes go directly to the database.
        LeaveFreeOnDisk(KeyIndexRebuilder.MinFreeSizeBytes - Mebibyte);
        await using var store = Open(_folder);
        await AssertListingAsync(store, 1000);
        await store.ChangeAsync(Key("new"), Write("v"), None);
        using var killed = _folder.CopyAfterKill();
        await store.DisposeAsync();
        _capacityBytes = TotalSizeBytes;

        await using var recovered = Open(killed);

        Assert.Single(await recovered.ScanAllAsync(Query(Space, 10, "new")));
        await WaitForRebuildAsync(recovered, 1001);
    }

    [Theory]
    [InlineData($"DELETE FROM live_keys WHERE {OneKeySql}", 1000)]
    [InlineData("DELETE FROM live_keys", 1000)]
    [InlineData($"DELETE FROM records WHERE {OneKeySql}", 999)]
    [InlineData($"UPDATE live_keys SET siblings = 2 WHERE {OneKeySql}", 1000)]
    [Trait("Tier", "CI")]
    public async Task Scrub_finds_an_index_that_differs_from_the_records(string sql, int keyCount)
    {
        await FillAsync();
        _folder.Execute(sql);
        await using var store = Open(_folder);

        await store.ScrubAsync(Space);

        Assert.NotNull(store.RebuildStatus);
        await WaitForRebuildAsync(store, keyCount);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Scrub_accepts_an_index_that_writes_and_flushes_are_changing()
    {
        await FillAsync();
        await using var store = SqliteStoreFactory.Open(
            new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 64 * 1024 }, Space, _time, NullLogger.Instance);

        for (var round = 0; round < 40; round++)
        {
            var scrub = store.ScrubAsync(Space);
            await store.ChangeAllAsync(Numbered("k/", 1000).Skip(round % 7 * 100).Take(100), round % 2 == 0 ? _ => null : Write("v"));
            Assert.Empty(await scrub);
            Assert.Null(store.RebuildStatus);
        }
    }

    private static bool IsIndexPage(byte[] page, ReadOnlySpan<byte> key) =>
        page.AsSpan().IndexOf(key) >= 0 && page.AsSpan().IndexOf("stored value"u8) < 0;

    private static long SizeBytesOf(StoreFolder folder) => new FileInfo(folder.DatabasePath) is { Exists: true } file ? file.Length : 0;

    private static async Task AssertListingAsync(SqliteRecordStore store, int keyCount)
    {
        var expected = await store.ListFromRecordsAsync(Space);
        Assert.Equal(keyCount, expected.Count);
        Assert.Equal(expected, await store.ScanAllAsync(Query(Space, 300)));
    }

    /// <summary>Lets the rebuild run, and checks the listing between its steps and afterwards.</summary>
    private async Task WaitForRebuildAsync(SqliteRecordStore store, int keyCount)
    {
        await Poll.UntilAsync(
            async () =>
            {
                await AssertListingAsync(store, keyCount);
                _time.Advance(TimeSpan.FromSeconds(10));
                return store.RebuildStatus is null;
            },
            () => store.RebuildStatus!);
        await AssertListingAsync(store, keyCount);
        await store.AssertIndexIsRightAsync(Space, leaves: 1);
        Assert.Null(store.RebuildStatus);
    }

    private async Task FillAsync(int count = 1000)
    {
        await using var store = Open(_folder);
        await store.ChangeAllAsync(Numbered("k/", count), Write("stored value"));
    }

    private void LeaveFreeOnDisk(long sizeBytes) => _capacityBytes = SizeBytesOf(_folder) + sizeBytes;

    private SqliteRecordStore Open(StoreFolder folder, bool isCheckedAtStartup = false, bool hasLog = true) => SqliteStoreFactory.Open(
        new SqliteStoreOptions
        {
            Folder = folder.FullPath,
            MaxSizeBytesForIntegrityCheck = isCheckedAtStartup ? long.MaxValue : 0,
            MaxLogSizeBytes = hasLog ? 16 * 1024 * 1024 : 0,
        },
        Space,
        _time,
        NullLogger.Instance,
        readVolumeSpace: _ => (_capacityBytes - SizeBytesOf(folder), TotalSizeBytes));
}
