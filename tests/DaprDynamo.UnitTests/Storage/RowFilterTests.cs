using System.Buffers.Binary;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Maintenance;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.UnitTests.Storage.ReceiptContract;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests the Bloom filters that answer lookups of absent records, Paxos registers and receipts from memory.</summary>
public sealed class RowFilterTests : IDisposable
{
    private const ulong StoredRequestId = 7;

    private static readonly PartitionSpace Space = new(16);
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(64 * 1024)]
    [Trait("Tier", "CI")]
    public async Task Rows_written_before_during_and_after_a_build_are_found(int maxLogSizeBytes)
    {
        await using var store = await OpenAsync(maxLogSizeBytes);
        var written = new List<Key>();
        await WriteAsync("before/", 1000);
        await Poll.UntilAsync(
            async () =>
            {
                _time.Advance(RowFilterBuilder.CheckInterval);
                await WriteAsync($"during/{written.Count}/", 50);
                return await AreAbsentRowsAnsweredFromMemoryAsync(store);
            },
            () => "The filters were not built.");
        await WriteAsync("after/", 1000);

        foreach (var key in written)
        {
            Assert.Equal("v", Value(await store.ReadAsync(key, None)));
            Assert.Equal("r", Text(await store.ReadRegisterAsync(key, None)));
            Assert.Single((await store.Receipts.FindAsync(key, [1, StoredRequestId], None)).Matches);
            Assert.True((await store.Receipts.FindAsync(key, [1], None)).KeyHasAnyReceipt);
        }

        var seenByWriter = await Task.WhenAll(written.Select(key => store.ChangeRegisterAsync(key, stored => stored, None).AsTask()));
        Assert.All(seenByWriter, stored => Assert.Equal(("v", "r"), (Value(stored.Record), Text(stored.Register))));

        Task WriteAsync(string prefix, int count)
        {
            var keys = Numbered(prefix, count).ToList();
            written.AddRange(keys);
            return Task.WhenAll(keys.Select(key => store.ChangeRegisterAsync(key, _ => RowsOf(key), None).AsTask()));
        }
    }

    [Fact]
    public async Task New_request_for_a_key_with_receipts_is_answered_from_memory()
    {
        await using var store = await OpenAsync(maxLogSizeBytes: 0);
        await store.Receipts.AddAsync([ReceiptAt(Key("k").RingPosition, StoredRequestId)], None);
        await BuildFiltersAsync(store);

        var lookups = Enumerable.Range(100, 50).Select(id => store.Receipts.FindAsync(Key("k"), [(ulong)id], None).AsTask()).ToList();

        Assert.All(lookups, lookup => Assert.True(lookup.IsCompleted));
        Assert.All(await Task.WhenAll(lookups), found => Assert.True(found is { Matches.IsEmpty: true, KeyHasAnyReceipt: true }));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Closed_store_answers_no_lookup_from_its_filters()
    {
        var store = await OpenAsync(maxLogSizeBytes: 0);
        await BuildFiltersAsync(store);

        await store.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.ReadAsync(Key("k"), None).AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.ReadRegisterAsync(Key("k"), None).AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.Receipts.FindAsync(Key("k"), [1], None).AsTask());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Filter_contains_the_key_of_a_row_whose_partition_was_corrupt()
    {
        const byte Partition = 5;
        var keys = Numbered("k/", 500).Where(key => Space.PartitionOf(key) == Partition).ToList();
        await using (var intact = await OpenAsync(maxLogSizeBytes: 0))
        {
            await intact.ChangeAllAsync(keys, Write("v"));
        }

        var bytes = await File.ReadAllBytesAsync(_folder.DatabasePath);
        byte[] rowStart = [Partition, .. keys[1].Utf8.ToArray()];
        bytes[bytes.AsSpan().IndexOf(rowStart)] = 0x7f;
        await File.WriteAllBytesAsync(_folder.DatabasePath, bytes);
        await using var store = await OpenAsync(maxLogSizeBytes: 0);
        await BuildFiltersAsync(store);

        await Assert.AllAsync(keys, async key => Assert.Equal("v", Value(await store.ReadAsync(key, None))));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Corrupt_position_of_one_receipt_hides_no_other_receipt()
    {
        var keys = Numbered("k/", 500).Where(key => Space.PartitionOf(key) == 5).OrderBy(key => key.RingPosition).ToList();
        await using (var intact = await OpenAsync(maxLogSizeBytes: 0))
        {
            await intact.Receipts.AddAsync([.. keys.Select(key => ReceiptAt(key.RingPosition, StoredRequestId))], None);
        }

        // Move the second receipt to the last partition. SQLite stores the position in big-endian order, with its top bit flipped.
        var bytes = await File.ReadAllBytesAsync(_folder.DatabasePath);
        var position = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(position, keys[1].RingPosition ^ (1ul << 63));
        bytes[bytes.AsSpan().IndexOf(position)] = 0x7f;
        await File.WriteAllBytesAsync(_folder.DatabasePath, bytes);
        await using var store = await OpenAsync(maxLogSizeBytes: 0);
        var withoutFilter = await CountReceiptsAsync();
        await BuildFiltersAsync(store);

        Assert.Equal((0, 1), (withoutFilter[1], withoutFilter[^1]));
        Assert.Equal(withoutFilter, await CountReceiptsAsync());

        Task<int[]> CountReceiptsAsync() =>
            Task.WhenAll(keys.Select(async key => (await store.Receipts.FindAsync(key, [StoredRequestId], None)).Matches.Length));
    }

    [Fact]
    public void Row_that_is_added_during_a_build_is_in_the_new_filter()
    {
        var filter = new RowFilter(maxSizeBytes: 1024 * 1024);
        filter.BeginBuild().Add(Key("scanned").RingPosition);
        filter.Add(Key("added").RingPosition);
        filter.CompleteBuild(scannedCount: 1);

        Assert.True(filter.MayContain(Key("scanned").RingPosition));
        Assert.True(filter.MayContain(Key("added").RingPosition));
        Assert.False(filter.MayContain(Key("absent").RingPosition));
    }

    [Fact]
    public void Filter_stays_within_its_memory_limit()
    {
        const int MaxSizeBytes = 16 * 1024;
        var filter = new RowFilter(MaxSizeBytes);
        filter.CompleteBuild(scannedCount: 10_000_000);
        var before = GC.GetAllocatedBytesForCurrentThread();

        filter.BeginBuild();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, MaxSizeBytes, 2 * MaxSizeBytes);
    }

    [Fact]
    public void Full_bloom_filter_has_few_false_positives()
    {
        const int Capacity = 20_000;
        var filter = new BloomFilter(Capacity);
        foreach (var key in Numbered("stored/", Capacity))
        {
            filter.Add(key.RingPosition);
        }

        Assert.InRange(Numbered("absent/", Capacity).Count(key => filter.MayContain(key.RingPosition)), 0, Capacity * 0.025);
    }

    private static StoredKey RowsOf(Key key) =>
        new(Record("v"), Register("r")) { NewReceipts = [ReceiptAt(key.RingPosition, StoredRequestId)] };

    /// <summary>Looks up so many absent rows that a build is due, and returns whether nearly all lookups completed synchronously.</summary>
    private static async ValueTask<bool> AreAbsentRowsAnsweredFromMemoryAsync(SqliteRecordStore store)
    {
        var waitCount = 0;
        foreach (var key in Numbered("absent/", RowFilter.MinFutileLookupsPerBuild))
        {
            Assert.Null(await CountIfPendingAsync(store.ReadAsync(key, None)));
            Assert.Null(await CountIfPendingAsync(store.ReadRegisterAsync(key, None)));
            Assert.False((await CountIfPendingAsync(store.Receipts.FindAsync(key, [StoredRequestId], None))).KeyHasAnyReceipt);
        }

        return waitCount < 10;

        ValueTask<T> CountIfPendingAsync<T>(ValueTask<T> lookup)
        {
            waitCount += lookup.IsCompleted ? 0 : 1;
            return lookup;
        }
    }

    private Task BuildFiltersAsync(SqliteRecordStore store) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(RowFilterBuilder.CheckInterval);
            return AreAbsentRowsAnsweredFromMemoryAsync(store);
        },
        () => "The filters were not built.");

    private Task<SqliteRecordStore> OpenAsync(int maxLogSizeBytes) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions
        {
            Folder = _folder.FullPath,
            MaxCacheSizeBytes = 0,
            MaxLogSizeBytes = maxLogSizeBytes,
            MaxSizeBytesForIntegrityCheck = 0,
        },
        Space,
        _time,
        NullLogger.Instance,
        None);
}
