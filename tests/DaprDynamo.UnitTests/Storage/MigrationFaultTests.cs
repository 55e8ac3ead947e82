using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests a store whose migration from an earlier release's layout meets a corrupt page or a slow disk.</summary>
public sealed class MigrationFaultTests : IDisposable
{
    // The first byte of a leaf page of a SQLite table without row IDs.
    private const byte LeafPageType = 0x0A;

    private static readonly string StoredValue = new('v', 300);
    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromSeconds(2);

    private readonly StoreFolder _folder = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Corrupt_page_pauses_the_migration_until_it_is_readable_again()
    {
        Needs.Linux("it writes to a file that SQLite has open");
        await CreateAsync();
        var intact = await File.ReadAllBytesAsync(_folder.DatabasePath);
        _folder.OverwritePages(static page => page[0] == LeafPageType && page.AsSpan().IndexOf("k/0050"u8) >= 0);
        var corrupt = await File.ReadAllBytesAsync(_folder.DatabasePath);
        await using var store = Open();

        // The first step and these writes are queued for the same thread, so they can share a transaction.
        await Task.WhenAll(Numbered("h/", 20).Select(key => store.ChangeHintAsync("node-2", key, Write("v"), None).AsTask()));
        await Poll.UntilAsync(
            () => store.RebuildStatus!.Contains("cannot continue", StringComparison.Ordinal),
            () => $"Not paused. {store.RebuildStatus}");

        Assert.Contains("delete this node's data directory", store.RebuildStatus, StringComparison.Ordinal);
        Assert.Equal(StoredValue, Value(await store.ReadAsync(Key("k/00999"), None)));
        Assert.Equal(10, (await store.ScanAllAsync(Query(OnePartition, 10, "k/0090"))).Count);
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ScanAllAsync(Query(OnePartition, 100)));

        await RestorePagesAsync(intact, corrupt);

        // A commit from another connection makes the store's connections discard the pages that they have cached.
        _folder.Execute("UPDATE migration SET indexed_keys = 1");
        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(KeyIndexRebuilder.CorruptionRetryInterval);
                return store.RebuildStatus is null;
            },
            () => store.RebuildStatus!);
        Assert.Equal(Numbered("k/", 1000), (await store.ScanAllAsync(Query(OnePartition, 500))).Select(listed => listed.Key));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Listing_on_a_slow_disk_ends_by_its_deadline_with_what_it_has(int completedScanCount)
    {
        await CreateAsync();
        _folder.Execute($"UPDATE records SET seal = {RowChecksum.Unreadable} WHERE key = CAST('k/00000' AS BLOB)");
        await using var store = Open();
        var time = new TimerCountingTime();
        var lister = await Cluster.KeyListers.CreateAsync(store, OnePartition, time, new() { MaxKeysPerListScan = 10 });
        using var beforeFirstScan = new ManualResetEventSlim();
        using var afterFirstScan = new ManualResetEventSlim();
        Task[] blockingReads = [BlockReaderUntilAsync(beforeFirstScan), Task.CompletedTask];
        try
        {
            var listing = lister.ListAsync(new ListKeys([0], default, 100), Deadline.After(ListingTimeout, time), None);
            blockingReads[1] = BlockReaderUntilAsync(afterFirstScan);
            if (completedScanCount == 1)
            {
                beforeFirstScan.Set();
            }

            await Poll.UntilAsync(() => time.TimerCount > completedScanCount, () => "The listing does not limit its wait.");
            time.Advance(completedScanCount == 0 ? ListingTimeout : ListingTimeout / 2);
            var response = await listing.WithTimeoutAsync();

            if (completedScanCount == 0)
            {
                Assert.Equal(PeerFailureKind.Overloaded, Assert.IsType<PeerFailure>(response).Kind);
            }
            else
            {
                var page = Assert.IsType<KeysListed>(response);
                Assert.Equal(Numbered("k/", 10), page.Keys.Select(listed => listed.Key));
                Assert.Equal(Key("k/00009"), page.ScannedUpTo);
            }
        }
        finally
        {
            beforeFirstScan.Set();
            afterFirstScan.Set();
            await Task.WhenAll(blockingReads);
        }

        // The store's only reader thread runs the callback that reports the corrupt record.
        Task BlockReaderUntilAsync(ManualResetEventSlim released) =>
            store.ReadPageAsync(0, null, 1, None, onCorrupt: _ => released.Wait(None)).AsTask();
    }

    private async Task RestorePagesAsync(byte[] intact, byte[] corrupt)
    {
        using var file = File.OpenHandle(_folder.DatabasePath, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        foreach (var (number, page) in intact.Chunk(4096).Index())
        {
            if (!corrupt.AsSpan(number * 4096, 4096).SequenceEqual(page))
            {
                await RandomAccess.WriteAsync(file, page, number * 4096L);
            }
        }
    }

    private async Task CreateAsync()
    {
        await using (var store = Open())
        {
            await store.ChangeAllAsync(Numbered("k/", 1000), Write(StoredValue));
        }

        _folder.Execute(EarlierStoreFormats.RevertSql(5));
    }

    // Opens the store like a large one, without the integrity check. Its migration advances only when the test advances the time.
    private SqliteRecordStore Open() => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = _folder.FullPath, ReadConnections = 1, MaxSizeBytesForIntegrityCheck = 0 },
        OnePartition, _time, NullLogger.Instance);

    /// <summary>Counts the created timers, so that a test advances the time only after the product has begun to wait.</summary>
    private sealed class TimerCountingTime : FakeTimeProvider
    {
        private int _timerCount;

        public int TimerCount => Volatile.Read(ref _timerCount);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _timerCount);
            return timer;
        }
    }
}
