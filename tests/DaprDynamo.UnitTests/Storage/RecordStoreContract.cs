using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.TestKit;
using Xunit;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests that every implementation of <see cref="IRecordStore"/> must pass.</summary>
public abstract class RecordStoreContract : IAsyncLifetime
{
    protected static readonly CancellationToken None = CancellationToken.None;

    private IRecordStore? _store;

    protected IRecordStore Store => _store ?? throw new InvalidOperationException("The store is not open.");

    /// <summary>Opens a new, empty store that is independent of those already open.</summary>
    protected abstract Task<IRecordStore> OpenAsync(PartitionSpace space);

    protected virtual void CleanUp()
    {
    }

    public async ValueTask InitializeAsync() => _store = await OpenAsync(new PartitionSpace(8));

    public async ValueTask DisposeAsync()
    {
        await Store.DisposeAsync();
        CleanUp();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Store_generation_is_positive_and_fits_a_signed_64_bit_integer() =>
        Assert.InRange(Store.StorageGeneration, 1ul, (ulong)long.MaxValue);

    [Fact]
    public async Task Unknown_key_reads_as_null() => Assert.Null(await Store.ReadAsync(Key("unknown"), None));

    [Fact]
    public async Task Record_is_stored_with_its_versions_actor_epoch_and_change_time()
    {
        var written = new StoredRecord(Record("{\"a\":1}").Versions, ulong.MaxValue, 1_700_000_000_123);
        var returned = await Store.ChangeAsync(
            Key("k"), current => current is null ? written : throw new InvalidOperationException(), None);
        var read = await Store.ReadAsync(Key("k"), None);
        Assert.Equal(written, returned);
        Assert.Equal(written, read);
        Assert.Equal("{\"a\":1}", Value(read));
    }

    [Fact]
    public async Task Read_with_a_limit_returns_only_the_size_of_a_larger_record()
    {
        var written = await Store.ChangeAsync(Key("k"), Write("12345"), None);

        Assert.Equal(new(written, 5), await Store.ReadUpToAsync(Key("k"), maxSizeBytes: 5, None));
        Assert.Equal(new(Record: null, 5), await Store.ReadUpToAsync(Key("k"), maxSizeBytes: 4, None));
        Assert.Equal(new(Record: null, 0), await Store.ReadUpToAsync(Key("unknown"), maxSizeBytes: 4, None));
    }

    [Fact]
    public async Task Change_callback_receives_the_record_that_the_previous_change_stored()
    {
        await Store.ChangeAsync(Key("k"), Write("first"), None);
        var seen = "";
        await Store.ChangeAsync(
            Key("k"),
            current =>
            {
                seen = Value(current);
                return Write("second")(current);
            },
            None);
        Assert.Equal("first", seen);
        Assert.Equal("second", Value(await Store.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Concurrent_updates_of_one_key_are_all_applied()
    {
        var changes = Enumerable.Range(0, 4).Select(task => Task.Run(async () =>
        {
            var own = Enumerable.Range(0, 250).Select(i => Store.ChangeAsync(Key("counter"), Write($"{task}/{i}"), None).AsTask());
            return await Task.WhenAll(own);
        }));
        var results = (await Task.WhenAll(changes)).SelectMany(own => own).ToList();
        Assert.Equal(1000ul, Counter(await Store.ReadAsync(Key("counter"), None)));
        Assert.Equal(1000, results.Select(Counter).Distinct().Count());
    }

    [Fact]
    public async Task Concurrent_blind_writes_become_siblings()
    {
        var changes = Enumerable.Range(0, 50).Select(i => Store.ChangeAsync(
            Key("k"),
            current =>
            {
                var versions = current?.Versions ?? DottedVersionVectorSet.Empty;
                return new(versions.Write(VersionVector.Empty, Writer, Encoding.UTF8.GetBytes($"{i}"), out _), 1, i);
            },
            None).AsTask());
        await Task.WhenAll(changes);
        Assert.Equal(50, (await Store.ReadAsync(Key("k"), None))!.Versions.Siblings.Length);
    }

    [Fact]
    public async Task Changes_of_one_key_apply_in_call_order()
    {
        var changes = Enumerable.Range(0, 500).Select(i => Store.ChangeAsync(Key("k"), Write($"{i}"), None).AsTask()).ToList();
        var results = await Task.WhenAll(changes);
        Assert.Equal(Enumerable.Range(0, 500).Select(i => $"{i}"), results.Select(Value));
        Assert.Equal(Enumerable.Range(1, 500).Select(i => (ulong)i), results.Select(Counter));
    }

    [Fact]
    public async Task Change_callback_that_returns_null_removes_the_record()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        Assert.Null(await Store.ChangeAsync(Key("k"), _ => null, None));
        Assert.Null(await Store.ReadAsync(Key("k"), None));
        Assert.Empty(await Store.ReadPageAsync(new PartitionSpace(8).PartitionOf(Key("k")), null, 10, None));
        Assert.Null(await Store.ChangeAsync(Key("k"), _ => null, None));
    }

    [Fact]
    public async Task Change_callback_that_returns_the_current_record_writes_nothing()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        StoredRecord? given = null;
        var returned = await Store.ChangeAsync(Key("k"), current => given = current, None);
        Assert.NotNull(returned);
        Assert.Same(given, returned);
        Assert.Equal("v", Value(await Store.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Exception_in_one_update_callback_does_not_fail_concurrent_updates()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        var before = Store.ChangeAsync(Key("a"), Write("a"), None).AsTask();
        var broken = Store.ChangeAsync(Key("k"), _ => throw new FormatException("no"), None).AsTask();
        var after = Store.ChangeAsync(Key("k"), Write("w"), None).AsTask();
        Assert.Equal("no", (await Assert.ThrowsAsync<FormatException>(() => broken)).Message);
        Assert.Equal("a", Value(await before));
        Assert.Equal(2ul, Counter(await after));
    }

    [Fact]
    public async Task Store_call_with_a_cancelled_token_throws_and_writes_nothing()
    {
        var cancelled = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.ChangeAsync(Key("k"), Write("v"), cancelled).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.ReadAsync(Key("k"), cancelled).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.WriteMetadataAsync("m", new byte[1], cancelled).AsTask());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Store.ReadPageAsync(0, null, 1, cancelled).AsTask());
        Assert.Null(await Store.ReadAsync(Key("k"), None));
        Assert.Null(await Store.ReadMetadataAsync("m", None));
    }

    [Fact]
    public async Task Pages_of_large_entries_end_at_the_size_limit()
    {
        await using var store = await OpenAsync(OnePartition);
        var large = new string('x', (IRecordStore.MaxPageSizeBytes / 2) + 1);
        var keys = Numbered("k", 5).ToList();
        foreach (var key in keys)
        {
            await store.ChangeRegisterAsync(key, _ => new(Record(large), Register(large)), None);
            await store.ChangeHintAsync("node-2", key, Write(large), None);
        }

        Assert.Equal(keys[1..3], (await store.ReadPageAsync(0, keys[0], limit: 100, None)).Select(pair => pair.Key));
        Assert.Equal(keys[1..3], (await store.ReadRegistersAsync(0, keys[0], limit: 100, None)).Select(pair => pair.Key));
        Assert.Equal(keys[..2], (await store.ReadHintsAsync("node-2", 0, limit: 100, None)).Select(hint => hint.Key));
    }

    [Fact]
    public async Task Pages_are_sorted_by_key_bytes()
    {
        await using var store = await OpenAsync(OnePartition);
        string[] texts =
        [
            "/", "a", "a/b", "a/b/c", "a0", "Z", "é", "日本", "😀", "\0", "\0\0", "~", "a\u007f", new string('k', Core.Ring.Key.MaxSizeBytes),
        ];
        foreach (var text in texts)
        {
            await store.ChangeAsync(Key(text), Write(text), None);
        }

        var expected = texts.Select(Key).Order().Select(key => key.ToString()).ToList();
        foreach (var limit in new[] { 1, 2, 5, texts.Length, 100 })
        {
            Assert.Equal(expected, (await ReadAllAsync(store, 0, limit)).Select(pair => pair.Key.ToString()));
        }

        Assert.Equal(expected, (await ReadAllAsync(store, 0, 3)).Select(pair => Value(pair.Value)));
    }

    [Fact]
    public async Task Paging_continues_with_the_next_key_when_the_cursor_key_was_removed()
    {
        await using var store = await OpenAsync(OnePartition);
        foreach (var text in new[] { "a", "b", "c" })
        {
            await store.ChangeAsync(Key(text), Write(text), None);
        }

        await store.ChangeAsync(Key("b"), _ => null, None);
        Assert.Equal(["c"], (await store.ReadPageAsync(0, Key("b"), 10, None)).Select(pair => pair.Key.ToString()));
        Assert.Empty(await store.ReadPageAsync(0, Key("c"), 10, None));
        Assert.Empty(await store.ReadPageAsync(0, Key("d"), 10, None));
    }

    [Fact]
    public async Task Paging_through_a_partition_returns_exactly_the_keys_of_that_partition()
    {
        var space = new PartitionSpace(8);
        var keys = Enumerable.Range(0, 200).Select(i => Key($"key/{i}")).ToList();
        await Task.WhenAll(keys.Select(key => Store.ChangeAsync(key, Write("v"), None).AsTask()));
        for (var partition = 0; partition < space.Count; partition++)
        {
            var expected = keys.Where(key => space.PartitionOf(key) == partition).Order().ToList();
            Assert.NotEmpty(expected);
            Assert.Equal(expected, (await ReadAllAsync(Store, partition, 7)).Select(pair => pair.Key));
        }
    }

    [Fact]
    public async Task Scan_returns_live_keys_only()
    {
        await using var store = await OpenAsync(OnePartition);
        await store.ChangeAsync(Key("b"), _ => Record("1234", changedAtMs: 77), None);
        await store.ChangeAsync(Key("c"), _ => Tombstone(), None);
        var twoSiblings = Record("12").Versions.Write(VersionVector.Empty, new Actor("node-2", 7, 1), Encoding.UTF8.GetBytes("345"), out _);
        await store.ChangeAsync(Key("d"), _ => new(twoSiblings, 1, 78), None);

        var scan = await store.ScanKeysAsync(Query(OnePartition, 10), None);

        Assert.Equal(
            [(Key("b"), 1, 4L, 77L), (Key("d"), 2, 5L, 78L)],
            scan.Keys.Select(key => (key.Key, key.SiblingCount, key.SizeBytes, key.ChangedAtMs)));
        Assert.Equal((0, null), (scan.SkippedCount, scan.ScannedUpTo));
        Assert.Empty((await store.ScanKeysAsync(Query(OnePartition, 10) with { Range = new(After: Key("d")) }, None)).Keys);

        await store.ChangeAsync(Key("b"), _ => Record("1", changedAtMs: 79), None);
        await store.ChangeAsync(Key("d"), _ => Tombstone(), None);
        Assert.Equal(
            [(Key("b"), 1L)], (await store.ScanKeysAsync(Query(OnePartition, 10), None)).Keys.Select(key => (key.Key, key.SizeBytes)));
    }

    [Fact]
    public async Task Scan_reports_the_latest_expiry_of_each_key()
    {
        await using var store = await OpenAsync(OnePartition);
        await store.ChangeAsync(Key("a"), _ => RecordWithExpiries(5_000, 7_000), None);
        await store.ChangeAsync(Key("b"), _ => RecordWithExpiries(5_000, 0), None);
        await store.ChangeAsync(Key("c"), _ => RecordWithExpiries(5_000), None);
        await store.ChangeAsync(Key("c"), Write("stays"), None);

        Assert.Equal([7_000L, 0L, 0L], (await store.ScanKeysAsync(Query(OnePartition, 10), None)).Keys.Select(key => key.ExpiresAtMs));
    }

    [Fact]
    public async Task Scan_stops_at_its_limit_even_if_it_finds_only_expired_keys()
    {
        await using var store = await OpenAsync(OnePartition);
        await store.ChangeAllAsync([Key("a"), Key("b"), Key("c"), Key("d")], _ => RecordWithExpiries(5_000));
        await store.ChangeAsync(Key("e"), _ => RecordWithExpiries(5_001), None);
        var query = Query(OnePartition, 10) with { MaxScannedKeys = 3, ExpiredUpToMs = 5_000 };

        var first = await store.ScanKeysAsync(query, None);
        Assert.Equal((0, 3, Key("c")), (first.Keys.Count, first.SkippedCount, first.ScannedUpTo));
        var second = await store.ScanKeysAsync(query with { Range = query.Range.ContinueAfter(first.ScannedUpTo) }, None);
        Assert.Equal(Key("e"), Assert.Single(second.Keys).Key);
        Assert.Equal((1, null), (second.SkippedCount, second.ScannedUpTo));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Scan_seeks_past_the_expired_keys_that_earlier_scans_have_read(bool isReversed)
    {
        await using var store = await OpenAsync(OnePartition);
        await store.ChangeAllAsync(Numbered("k/", 1000), _ => RecordWithExpiries(5_000));
        await store.ChangeAllAsync([Key("a"), Key("z")], Write("v"));
        var query = new KeyScanQuery([0], new() { IsReversed = isReversed }, Limit: 10) { MaxScannedKeys = 100, ExpiredUpToMs = 5_000 };
        await store.ScanAllAsync(query);

        // Neither reaping nor a repair of an expired value makes a key listable.
        await store.ChangeAsync(Key("k/00300"), _ => null, None);
        await store.ChangeAsync(Key("k/00600"), _ => RecordWithExpiries(4_000, 5_000), None);
        var scan = await store.ScanKeysAsync(query, None);

        // The scan reads the first key of the range. A seek in the key index also returns the last.
        Assert.Equal((2, null), (scan.Keys.Count, scan.ScannedUpTo));
        Assert.InRange(scan.SkippedCount, 1, 2);
    }

    [Fact]
    public async Task Scans_agree_with_the_records_while_keys_are_renewed_and_time_moves_both_ways()
    {
        var space = new PartitionSpace(4);
        await using var store = await OpenAsync(space);
        var random = new Random(TestSeed.Value);
        var keys = Numbered("k/", 1000).ToArray();
        await store.ChangeAllAsync(keys.Where((_, index) => index % 10 > 0), _ => RecordWithExpiries(5_000));
        RecordChange[] changes =
            [_ => RecordWithExpiries(0), _ => RecordWithExpiries(5_000), _ => RecordWithExpiries(6_000), _ => Tombstone(), _ => null];
        for (var round = 0; round < 150; round++)
        {
            await store.ChangeAsync(keys[random.Next(50) * 20], changes[random.Next(changes.Length)], None);
            var range = new ScanRange(After: MaybeKey()) { Start = MaybeKey(), End = MaybeKey(), IsReversed = random.Next(2) == 0 };
            var nowMs = random.GetItems<long>([0, 5_000, 6_000, 6_000], 1)[0];
            var query = new KeyScanQuery([0, 2, 3], range, Limit: 50) { MaxScannedKeys = random.Next(50, 500), ExpiredUpToMs = nowMs };
            var expected = (await store.ListFromRecordsAsync(space)).Where(listed => space.PartitionOf(listed.Key) != 1
                && range.Contains(listed.Key) && (listed.ExpiresAtMs == 0 || listed.ExpiresAtMs > nowMs));

            Assert.Equal(range.IsReversed ? expected.Reverse() : expected, await store.ScanAllAsync(query));
        }

        Key? MaybeKey() => random.Next(4) == 0 ? keys[random.Next(keys.Length)] : null;
    }

    [Fact]
    public async Task Scans_agree_with_the_records_after_random_changes()
    {
        var space = new PartitionSpace(4);
        await using var store = await OpenAsync(space);
        var random = new Random(1);
        RecordChange[] changes = [Write("v"), Write("longer"), Write(new string('x', 1000)), _ => Tombstone(), _ => null];
        for (var round = 0; round < 20; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(_ =>
                store.ChangeAsync(Key($"{random.Next(200)}"), changes[random.Next(changes.Length)], None).AsTask()));
            var prefix = round % 2 == 0 ? null : "1";
            var query = new KeyScanQuery([0, 2, 3], new(prefix is null ? null : Key(prefix)), Limit: random.Next(1, 100))
            {
                MaxScannedKeys = random.Next(1, 100),
            };

            Assert.Equal(
                (await store.ListFromRecordsAsync(space)).Where(listed =>
                    space.PartitionOf(listed.Key) != 1 && listed.Key.ToString().StartsWith(prefix ?? "", StringComparison.Ordinal)),
                await store.ScanAllAsync(query));
        }
    }

    [Fact]
    public async Task Ranges_agree_with_a_sorted_set_in_both_directions()
    {
        var space = new PartitionSpace(4);
        await using var store = await OpenAsync(space);
        var model = new RangeModel(space, new Random(TestSeed.Value));
        for (var round = 0; round < 6; round++)
        {
            await model.ChangeAsync(store, 150);
            await model.AssertScansAgreeAsync(store, 40);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Scan_of_a_range_skips_no_key_outside_of_it(bool isReversed)
    {
        await using var store = await OpenAsync(OnePartition);
        await store.ChangeAllAsync(Numbered("k/", 300), _ => RecordWithExpiries(5_000));
        await store.ChangeAllAsync(Numbered("k/", 160).Skip(150), Write("v"));
        var range = new ScanRange(Key("k/")) { Start = Key("k/00150"), End = Key("k/00160"), IsReversed = isReversed };

        var scan = await store.ScanKeysAsync(new([0], range, Limit: 100) { ExpiredUpToMs = 5_000 }, None);

        Assert.Equal((10, 0, null), (scan.Keys.Count, scan.SkippedCount, scan.ScannedUpTo));
    }

    [Fact]
    public async Task Metadata_can_be_read_and_overwritten()
    {
        Assert.Null(await Store.ReadMetadataAsync("epoch", None));
        var buffer = new byte[] { 1, 2, 3 };
        var written = Store.WriteMetadataAsync("epoch", buffer, None);
        buffer[0] = 9;
        await written;
        Assert.Equal("010203", await HexAsync("epoch"));
        await Store.WriteMetadataAsync("epoch", ReadOnlyMemory<byte>.Empty, None);
        Assert.Equal("", await HexAsync("epoch"));
        Assert.Null(await Store.ReadMetadataAsync("other", None));
    }

    [Fact]
    public async Task Statistics_count_live_keys_tombstones_and_hints_after_each_change()
    {
        Assert.Equal((0, 0, 0), await CountsAsync());
        await Store.ChangeAsync(Key("a"), Write("a"), None);
        await Store.ChangeAsync(Key("b"), Write("b"), None);
        await Store.ChangeAsync(Key("b"), Write("bb"), None);
        await Store.ChangeAsync(Key("c"), _ => Tombstone(), None);
        Assert.Equal((2, 1, 0), await CountsAsync());
        await Store.ChangeAsync(Key("a"), current => current! with { Versions = current.Versions.Delete(current.Versions.Context) }, None);
        Assert.Equal((1, 2, 0), await CountsAsync());
        await Store.ChangeHintAsync("node-2", Key("a"), Write("h"), None);
        await Store.ChangeHintAsync("node-3", Key("a"), Write("h"), None);
        Assert.Equal((1, 2, 2), await CountsAsync());
        await Store.ChangeAsync(Key("a"), _ => null, None);
        await Store.ChangeAsync(Key("b"), _ => null, None);
        await Store.ChangeHintAsync("node-3", Key("a"), _ => null, None);
        Assert.Equal((0, 1, 1), await CountsAsync());
        Assert.True((await Store.ReadStatisticsAsync(None)).SizeBytes > 0);
    }

    [Fact]
    public async Task Update_callback_that_throws_leaves_the_store_statistics_unchanged()
    {
        await Assert.ThrowsAsync<FormatException>(() => Store.ChangeAsync(Key("a"), _ => throw new FormatException(), None).AsTask());
        await Assert.ThrowsAsync<FormatException>(
            () => Store.ChangeHintAsync("n", Key("a"), _ => throw new FormatException(), None).AsTask());
        Assert.Equal((0, 0, 0), await CountsAsync());
        Assert.Empty(await Store.CountHintsAsync(None));
    }

    [Fact]
    public async Task Arguments_out_of_range_are_rejected()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ReadPageAsync(8, null, 1, None).AsTask());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ReadPageAsync(-1, null, 1, None).AsTask());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ReadPageAsync(0, null, 0, None).AsTask());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ScanKeysAsync(new([8], default, 1), None).AsTask());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ScanKeysAsync(new([0], default, 0), None).AsTask());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Store.ReadHintsAsync("n", 0, 0, None).AsTask());
    }

    [Fact]
    public async Task Closed_store_throws_and_can_be_closed_twice()
    {
        var store = await OpenAsync(OnePartition);
        await store.DisposeAsync();
        await store.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.ReadAsync(Key("k"), None).AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.ChangeAsync(Key("k"), Write("v"), None).AsTask());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => store.ReadStatisticsAsync(None).AsTask());
    }

    protected static async Task<List<KeyValuePair<Key, StoredRecord>>> ReadAllAsync(IRecordStore store, int partition, int limit)
    {
        var all = new List<KeyValuePair<Key, StoredRecord>>();
        for (var page = await store.ReadPageAsync(partition, null, limit, None); page.Count > 0;)
        {
            Assert.InRange(page.Count, 1, limit);
            all.AddRange(page);
            page = await store.ReadPageAsync(partition, page[^1].Key, limit, None);
        }

        return all;
    }

    private async Task<string> HexAsync(string name) =>
        Convert.ToHexString(await Store.ReadMetadataAsync(name, None) ?? throw new InvalidOperationException($"There is no '{name}'."));

    private async Task<(long Live, long Tombstones, long Hints)> CountsAsync()
    {
        var statistics = await Store.ReadStatisticsAsync(None);
        return (statistics.LiveKeys, statistics.Tombstones, statistics.Hints);
    }
}
