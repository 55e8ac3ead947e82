using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>An index narrows a store's scan down, and never hides a key that matches.</summary>
public sealed class ValueIndexTests : IDisposable
{
    private const int Mebibyte = 1024 * 1024;
    private const string OneKeySql = "key = CAST('k/00503' AS BLOB)";

    private static readonly PartitionSpace Space = new(16);
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly ImmutableArray<IndexDefinition> BySite = [new(Key("k/"), IndexedPath.Parse("@.site"))];
    private static readonly KeyScanQuery SiteThree = Query(Space, 40, "k/") with { Filter = ValueFilter.Parse("@.site == 3") };

    private readonly List<StoreFolder> _folders = [new()];
    private readonly FakeTimeProvider _time = new();
    private long _freeSizeBytes = 1L << 40;

    private StoreFolder Folder => _folders[^1];

    public void Dispose() => _folders.ForEach(static folder => folder.Dispose());

    /// <param name="logSizeBytes">Null for the store in memory.</param>
    [Theory]
    [InlineData(null)]
    [InlineData(0)]
    [InlineData(32 * 1024)]
    [InlineData(16 * Mebibyte)]
    [Trait("Tier", "CI")]
    public async Task Scans_find_all_matches_among_seeded_writes_builds_and_kills(int? logSizeBytes)
    {
        var random = new Random(TestSeed.Value);
        Key[] keys = [.. Numbered("k/", 1500), .. Numbered("other/", 100)];
        IRecordStore store = logSizeBytes is { } size ? Open(size) : new MemoryRecordStore(Space);
        var indexedCount = 0;
        await store.ChangeAllAsync(keys, WriteSite(0));
        for (var round = 0; round < 45; round++)
        {
            await store.RunIndexingStepAsync(round is >= 20 and < 22 ? [] : BySite, None);
            await store.ChangeAllAsync(random.GetItems(keys, 150), random.Next(6) switch
            {
                0 => _ => null,
                1 => _ => Tombstone(),
                2 => Write("{}"),
                _ => WriteSite(random.Next(4)),
            });
            if (logSizeBytes is not null && random.Next(6) == 0)
            {
                // A copy is not atomic, so it must not overlap a flush.
                _folders.Add(logSizeBytes == 32 * 1024 ? await CloseAndCopyAsync(store) : Folder.CopyAfterKill());
                await store.DisposeAsync();
                store = Open(logSizeBytes.Value);
            }

            var query = Query(Space, random.Next(1, 200)) with
            {
                Filter = ValueFilter.Parse($"@.site == {random.Next(4)} || @.site == {random.Next(4)}.0"),
                Range = new(Key("k/"), random.Next(2) == 0 ? null : keys[random.Next(1500)]) { IsReversed = random.Next(2) == 0 },
            };
            await AssertMatchesAreFoundAsync(store, query);
            indexedCount += (await store.ScanKeysAsync(query, None)).IsIndexed ? 1 : 0;
        }

        await store.DisposeAsync();
        Assert.InRange(indexedCount, 20, 43);
    }

    [Fact]
    public async Task Crash_between_the_records_and_the_terms_of_a_flush_hides_no_key()
    {
        await FillAsync();
        var flushedPath = Folder.DatabasePath;
        await using (var killed = Open())
        {
            await killed.ChangeAllAsync(Numbered("k/", 10), WriteSite(3));
            _folders.Add(Folder.CopyAfterKill());
        }

        Folder.Execute($"ATTACH '{flushedPath}' AS flushed; REPLACE INTO records SELECT * FROM flushed.records");
        for (var start = 0; start < 2; start++)
        {
            await using var store = Open();
            Assert.Equal(109, (await store.ScanAllAsync(SiteThree)).Count);
        }
    }

    [Fact]
    public async Task Index_returns_only_the_keys_of_its_term_and_only_for_its_prefix()
    {
        await FillAsync();
        await using var store = Open();
        await store.ChangeAllAsync([Key("k/new"), Key("other")], WriteSite(3));
        await store.ChangeAllAsync([Key("k/newer")], WriteSite(4));

        Assert.Equal(101, (await store.ScanAllAsync(SiteThree)).Count);
        Assert.Equal(1003, (await store.ScanAllAsync(SiteThree with { Range = default })).Count);
        Assert.Equal(1002, (await store.ScanAllAsync(SiteThree with { Filter = ValueFilter.Parse("@.site > 3") })).Count);
    }

    [Fact]
    public async Task Scan_uses_the_more_selective_of_two_indexes()
    {
        await using var store = new MemoryRecordStore(Space);
        await store.ChangeAllAsync(Numbered("k/", 100), Write("""{"online":true,"site":1}"""));
        await store.ChangeAllAsync([Key("k/last")], Write("""{"online":true,"site":3}"""));
        await BuildAsync(store, [new(Key("k/"), IndexedPath.Parse("@.online")), .. BySite]);

        Assert.Single(await store.ScanAllAsync(SiteThree with { Filter = ValueFilter.Parse("@.online == true && @.site == 3") }));
    }

    [Fact]
    public async Task Value_with_many_terms_has_one_entry_and_is_found()
    {
        await using var store = Open(logSizeBytes: 0);
        await BuildAsync(store, BySite);

        var members = string.Join(',', Enumerable.Range(3, 100).Reverse().Select(static site => $"\"site\":{site}"));
        await store.ChangeAsync(Key("k/1"), Write($"{{{members}}}"), None);

        Assert.Single(await store.ScanAllAsync(SiteThree));
        Assert.Equal(1, Folder.ReadNumber("SELECT count(*) FROM value_terms"));
    }

    [Fact]
    public async Task Expired_matches_are_read_once_and_hide_no_other_key()
    {
        await using var store = Open();
        await BuildAsync(store, BySite);
        var expiring = DottedVersionVectorSet.FromParts(
            Record("").Versions.Context, [Record("""{"site":3}""").Versions.Siblings[0] with { ExpiresAtMs = 5 }]);
        await store.ChangeAllAsync(Numbered("k/", 500), _ => new(expiring, ActorEpoch: 1, ChangedAtMs: 1));
        await store.ChangeAllAsync([Key("k/00200")], _ => Record("""{"site":4}"""));
        var query = SiteThree with { ExpiredUpToMs = 10 };

        Assert.Equal(499, (await store.ScanKeysAsync(query, None)).SkippedCount);
        Assert.Equal(1, (await store.ScanKeysAsync(query, None)).SkippedCount);
        Assert.Single(await store.ScanAllAsync(query with { Filter = null }));
        await store.ChangeAllAsync([Key("k/00300")], _ => Record("""{"site":3}"""));
        Assert.Single(await store.ScanAllAsync(query));
    }

    [Fact]
    public async Task Terms_count_toward_the_size_of_the_log()
    {
        await using var store = Open(logSizeBytes: Mebibyte);
        await BuildAsync(store, [.. Enumerable.Range(0, 16).Select(static i => new IndexDefinition(null, IndexedPath.Parse($"@[{i}]")))]);

        // The records fill a tenth of a log, and their terms more than two logs.
        foreach (var key in Numbered(new string('k', 1000), 50))
        {
            await store.ChangeAsync(key, Write("[1]"), None);
        }

        Assert.InRange(Folder.ReadNumber("SELECT count(*) FROM value_terms"), 10, 50);
    }

    [Fact]
    public async Task Removed_index_leaves_no_rows()
    {
        await FillAsync();
        await using var store = Open(logSizeBytes: 0);

        await BuildAsync(store, []);
        await store.ChangeAllAsync(Numbered("k/", 10), WriteSite(3));

        Assert.False((await store.ScanKeysAsync(SiteThree, None)).IsIndexed);
        Assert.Equal(0, Folder.ReadNumber("SELECT (SELECT count(*) FROM value_terms) + (SELECT count(*) FROM value_indexes)"));
    }

    [Theory]
    [InlineData($"UPDATE value_terms SET key = CAST('k/00503x' AS BLOB) WHERE {OneKeySql}", false)]
    [InlineData($"DELETE FROM value_terms WHERE {OneKeySql}", true)]
    [InlineData("UPDATE value_indexes SET path = CAST('@.size' AS BLOB)", false)]
    [InlineData(null, false)]
    [Trait("Tier", "CI")]
    public async Task Corrupt_index_is_bypassed_and_built_again(string? damageSql, bool needsScrub)
    {
        await FillAsync();
        if (damageSql is null)
        {
            Folder.OverwritePages(static page => page.AsSpan().IndexOf("k/00503"u8) >= 0 && page.AsSpan().IndexOf("site"u8) < 0);
        }
        else
        {
            Assert.Equal(1, Folder.Execute(damageSql));
        }

        await using var store = Open();
        Assert.Empty(needsScrub ? await store.ScrubAsync(Space) : []);

        await AssertMatchesAreFoundAsync(store, SiteThree);
        Assert.NotNull(store.RebuildStatus);
        await store.ChangeAllAsync([Key("k/00000")], WriteSite(3));
        await WaitForMigrationAsync(store);
        await BuildAsync(store, BySite);
        Assert.Equal(101, (await store.ScanAllAsync(SiteThree)).Count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Scrub_during_flushes_takes_no_index_for_corrupt()
    {
        await FillAsync();
        await using var store = Open(logSizeBytes: 64 * 1024);
        for (var round = 0; round < 20; round++)
        {
            var scrub = store.ScrubAsync(Space);
            await store.ChangeAllAsync(Numbered("k/", 1000).Skip(round % 5 * 200).Take(200), WriteSite(round));
            Assert.Empty(await scrub);
            Assert.Null(store.RebuildStatus);
        }
    }

    [Fact]
    public async Task Record_that_is_corrupt_during_the_build_is_a_candidate_until_its_repair()
    {
        await FillAsync(buildsIndex: false);
        Assert.Equal(1, Folder.Execute("UPDATE records SET epoch = epoch + 1 WHERE key = CAST('k/00504' AS BLOB)"));
        await using var store = Open(logSizeBytes: 0);

        await BuildAsync(store, BySite);

        Assert.Contains(await store.ScanAllAsync(SiteThree), static listed => listed.Key == Key("k/00504"));
        Assert.True(await store.ReplaceCorruptAsync(Key("k/00504"), Record("""{"site":4}"""), None));
        Assert.Equal(100, (await store.ScanAllAsync(SiteThree)).Count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Index_that_is_added_during_a_bulk_load_has_all_its_keys()
    {
        await using var store = Open(logSizeBytes: 256 * 1024);
        var keyCount = BulkLoadDetector.MinLoadedKeys + 3000;
        foreach (var page in Numbered("k/", (int)keyCount).OrderBy(Space.PartitionOf).Chunk(250))
        {
            await store.ChangeAllAsync(page, WriteSite(3));
            store.Index.OnTransferPageStored();
        }

        await Poll.UntilAsync(() => store.RebuildStatus is not null, () => "The load is not detected.");
        await BuildAsync(store, BySite);
        await WaitForMigrationAsync(store);
        await BuildAsync(store, BySite);

        Assert.True((await store.ScanKeysAsync(SiteThree, None)).IsIndexed);
        Assert.Equal(keyCount, (await store.ScanAllAsync(SiteThree with { Limit = 500 })).Count);
    }

    [Fact]
    public async Task Build_waits_while_the_disk_is_nearly_full()
    {
        await FillAsync(buildsIndex: false);
        await using var store = Open();

        _freeSizeBytes = KeyIndexRebuilder.MinFreeSizeBytes / 2;
        Assert.Empty(await BuildAsync(store, BySite));
        _freeSizeBytes = 1L << 40;
        Assert.Equal(BySite, (await BuildAsync(store, BySite)).AsEnumerable());
    }

    private static RecordChange WriteSite(int site) => Write($$"""{"site":{{site}}}""");

    private static async Task<ImmutableArray<IndexDefinition>> BuildAsync(IRecordStore store, ImmutableArray<IndexDefinition> wanted)
    {
        while (true)
        {
            if (await store.RunIndexingStepAsync(wanted, None) is { HasChanged: false } last)
            {
                return last.Complete;
            }
        }
    }

    private static async Task AssertMatchesAreFoundAsync(IRecordStore store, KeyScanQuery query)
    {
        var candidates = await store.ScanAllAsync(query);
        var all = (await store.ListFromRecordsAsync(Space)).Where(listed => query.Range.Contains(listed.Key));
        Assert.Equal(await SelectAsync([.. all.OrderBy(static listed => listed.Key, query.Range)]), await SelectAsync(candidates));

        async Task<IEnumerable<ListedKey>> SelectAsync(List<ListedKey> keys)
        {
            var matches = await store.MatchAsync(keys.ConvertAll(static listed => listed.Key), query.Filter!);
            return keys.Where((_, index) => matches[index] == true);
        }
    }

    private async Task<StoreFolder> CloseAndCopyAsync(IRecordStore store)
    {
        await store.DisposeAsync();
        return Folder.CopyAfterKill();
    }

    private Task WaitForMigrationAsync(SqliteRecordStore store) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(BulkLoadDetector.MaxGap);
            return store.RebuildStatus is null;
        },
        () => store.RebuildStatus!);

    /// <summary>Writes 1,000 keys, whose site is their last digit.</summary>
    private async Task FillAsync(bool buildsIndex = true)
    {
        await using var store = Open();
        await BuildAsync(store, buildsIndex ? BySite : []);
        foreach (var site in Numbered("k/", 1000).Index().GroupBy(static key => key.Index % 10, static key => key.Item))
        {
            await store.ChangeAllAsync(site, WriteSite(site.Key));
        }
    }

    private SqliteRecordStore Open(int logSizeBytes = 16 * Mebibyte) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = Folder.FullPath, MaxLogSizeBytes = logSizeBytes, MaxSizeBytesForIntegrityCheck = 0 },
        Space,
        _time,
        NullLogger.Instance,
        readVolumeSpace: _ => (_freeSizeBytes, 1L << 40));
}
