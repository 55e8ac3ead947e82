using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>A store that is filled partition by partition, as in a join, builds its key index afterwards.</summary>
public sealed class BulkLoadTests : IDisposable
{
    private const int PageSize = 250;

    private static readonly PartitionSpace Space = new(64);

    private readonly StoreFolder _folder = new();
    private readonly WriterObservingClock _time = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Bytes_written_per_key_do_not_grow_with_the_store()
    {
        Needs.Linux("it reads the I/O counters of a thread");
        await using var store = Open();
        List<long> costs = [];

        foreach (var keys in InTransferOrder(60_000).Chunk(15_000))
        {
            var before = _time.WrittenSizeBytes;
            await TransferAsync(store, keys);
            costs.Add((_time.WrittenSizeBytes - before) / keys.Length);
        }

        Assert.InRange(costs[^1], 100, costs[1] * 1.15);
        var beforeIndex = _time.WrittenSizeBytes;
        await WaitForIndexAsync(store, () => Task.CompletedTask);
        Assert.InRange((_time.WrittenSizeBytes - beforeIndex) / 60_000, 20, costs[1] / 2);
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Listings_are_complete_while_keys_change_during_the_load_and_the_build()
    {
        var random = new Random(TestSeed.Value);
        var keys = InTransferOrder(20_000);
        await using (var store = Open())
        {
            await TransferAsync(store, keys);
            Assert.InRange(_folder.ReadNumber("SELECT count(*) FROM live_keys"), 0, 15_000);
            await store.AssertIndexIsRightAsync(Space, leaves: 1);
            await ChangeAndListAsync(store);
            await WaitForIndexAsync(store, () => ChangeAndListAsync(store));
        }

        await using var reopened = Open();
        await AssertIsIndexedAsync(reopened);

        async Task ChangeAndListAsync(SqliteRecordStore store)
        {
            // Enough changes to fill the log, so that a flush writes some of them.
            await store.ChangeAllAsync(random.GetItems(keys, 1500), _ => Tombstone());
            await store.ChangeAllAsync(random.GetItems(keys, 1500), _ => Record("changed"));
            await AssertListingAsync(store);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Release")]
    public async Task Index_is_built_after_a_restart_during_the_load(bool wasOpenedByPreviousRelease)
    {
        await using (var store = Open())
        {
            await TransferAsync(store, InTransferOrder(16_000));
        }

        if (wasOpenedByPreviousRelease)
        {
            _folder.Execute("UPDATE migration SET is_repair = 1");
        }

        await using var reopened = Open();

        Assert.True(wasOpenedByPreviousRelease || reopened.Index.HasSummary(0));
        await AssertListingAsync(reopened);
        await WaitForIndexAsync(reopened, () => Task.CompletedTask);
        await AssertIsIndexedAsync(reopened);
    }

    [Theory]
    [InlineData(0, BulkLoadDetector.MinLoadedKeys - 1, 0, false)]
    [InlineData(0, BulkLoadDetector.MinLoadedKeys, 0, true)]
    [InlineData(1_000_000, 1_999_999, 0, false)]
    [InlineData(1_000_000, 2_000_000, 9, true)]
    [InlineData(1_000_000, 2_000_000, 10, false)]
    public void Load_is_large_once_it_has_doubled_the_store_without_a_gap(long keysBefore, long keysAfter, int gapSeconds, bool isLarge)
    {
        var keyCount = keysBefore;
        var detector = new BulkLoadDetector(() => keyCount, _time);
        var detected = detector.WaitForLargeLoadAsync();

        detector.OnPageStored();
        _time.Advance(TimeSpan.FromSeconds(gapSeconds));
        keyCount = keysAfter;
        detector.OnPageStored();

        Assert.Equal(isLarge, detected.IsCompleted);
    }

    private static Key[] InTransferOrder(int count) => [.. Numbered("generated/", count).OrderBy(Space.PartitionOf)];

    private async Task TransferAsync(SqliteRecordStore store, Key[] keys)
    {
        foreach (var page in keys.Chunk(PageSize))
        {
            await store.ChangeAllAsync(page, Write("v"));
            store.Index.OnTransferPageStored();
            var keyCount = (await store.ReadStatisticsAsync(CancellationToken.None)).LiveKeys;
            if (keyCount == BulkLoadDetector.MinLoadedKeys + PageSize)
            {
                await Poll.UntilAsync(() => _folder.ReadNumber("SELECT count(*) FROM migration") == 1, () => "The load is not detected.");
            }
        }
    }

    private static async Task AssertListingAsync(SqliteRecordStore store) =>
        Assert.Equal(await store.ListFromRecordsAsync(Space), await store.ScanAllAsync(Query(Space, 1000)));

    private static async Task AssertIsIndexedAsync(SqliteRecordStore store)
    {
        await AssertListingAsync(store);
        await store.AssertIndexIsRightAsync(Space, leaves: 1);
        Assert.Empty(await store.ScrubAsync(Space));
        Assert.Null(store.RebuildStatus);
    }

    private Task WaitForIndexAsync(SqliteRecordStore store, Func<Task> betweenStepsAsync) => Poll.UntilAsync(
        async () =>
        {
            _time.Advance(BulkLoadDetector.MaxGap);
            await betweenStepsAsync();
            return store.RebuildStatus is null;
        },
        () => store.RebuildStatus!);

    private SqliteRecordStore Open() => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 256 * 1024 }, Space, _time, NullLogger.Instance);

    /// <summary>Finds the store's database writer among the threads of all running tests, because that thread times its commits.</summary>
    private sealed class WriterObservingClock : FakeTimeProvider
    {
        private volatile string? _writerFolder;

        public long WrittenSizeBytes => _writerFolder is { } folder
            ? long.Parse(File.ReadLines($"/proc/{folder}/io").ElementAt(1).Split(' ')[1], CultureInfo.InvariantCulture)
            : 0;

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread.Name == "database writer")
            {
                _writerFolder ??= new DirectoryInfo("/proc/thread-self").LinkTarget;
            }

            return base.GetTimestamp();
        }
    }
}
