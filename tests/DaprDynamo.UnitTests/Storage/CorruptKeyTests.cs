using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Maintenance;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Corrupts a stored key in place, so that its row is out of order in SQLite's B-tree.</summary>
public sealed class CorruptKeyTests : IDisposable
{
    private const byte Partition = 5;
    private const int PageSize = 7;
    private const int PartitionOffset = -1;

    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly PartitionSpace Space = new(8);
    private static readonly List<Key> Keys = [.. Numbered("key/", 1000).Where(key => Space.PartitionOf(key) == Partition).Take(60)];

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(0, 0x80, 200)]
    [InlineData(0, 0x01, 200)]
    [InlineData(7, 0x02, 200)]
    [InlineData(0, 0x4A, 200)]
    [InlineData(0, 0x10, 2000)]
    [InlineData(PartitionOffset, 0x02, 200)]
    [InlineData(PartitionOffset, 0x04, 200)]
    [InlineData(PartitionOffset, 0x40, 2000)]
    [InlineData(PartitionOffset, 0x80, 200)]
    [Trait("Tier", "CI")]
    public async Task Paged_scan_restores_a_corrupt_key_and_misses_no_row(int offset, byte mask, int valueSize)
    {
        var value = new string('v', valueSize);
        await FillAsync(value);
        var intact = await File.ReadAllBytesAsync(_folder.DatabasePath);

        // These rows are the first of their pages, where a corrupt key can mislead the search for the start of the page.
        foreach (var key in Keys.Where(static (_, index) => index % (3 * PageSize) == 2 * PageSize))
        {
            await File.WriteAllBytesAsync(_folder.DatabasePath, intact);
            Corrupt(key, offset, mask);
            await using var store = await OpenAsync();

            Assert.Equal(Keys, await ScanAsync(store));
            await AssertAllHaveAsync(store, value);
        }
    }

    [Theory]
    [InlineData(0x80)]
    [InlineData(0x01)]
    public async Task Writes_that_a_corrupt_key_has_misled_survive_its_repair(byte mask)
    {
        await FillAsync("old");
        Corrupt(Keys[29], offset: 0, mask);
        await using var store = await OpenAsync();
        await store.ChangeAllAsync(Keys, _ => Write("new")(Record("old")));

        Assert.Equal(Keys, await ScanAsync(store));
        await AssertAllHaveAsync(store, "new");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(2000)]
    public async Task Read_with_a_limit_finds_the_rows_that_a_corrupt_key_hides(int valueSize)
    {
        var value = new string('v', valueSize);
        await FillAsync(value);
        Corrupt(Keys[29], offset: 0, mask: 0x80);
        await using var store = await OpenAsync();

        foreach (var key in Keys)
        {
            Assert.Equal(value, Value((await store.ReadUpToAsync(key, valueSize, None)).Record));
        }
    }

    [Theory]
    [InlineData(200)]
    [InlineData(2000)]
    public async Task Corrupt_size_does_not_make_a_record_too_large_to_read(int valueSize)
    {
        var value = new string('v', valueSize);
        await FillAsync(value);
        _folder.Execute("UPDATE records SET values_size_bytes = values_size_bytes + (1 << 30)");
        await using var store = await OpenAsync();

        var read = await store.ReadUpToAsync(Keys[0], 4096, None);

        Assert.Equal((value, valueSize), (Value(read.Record), read.SizeBytes));
    }

    [Fact]
    public async Task Removing_the_neighbours_of_a_corrupt_key_removes_exactly_their_rows()
    {
        await FillAsync("old");
        Corrupt(Keys[29], offset: 0, mask: 0x80);
        await using var store = await OpenAsync();

        await store.ChangeAllAsync(Keys[30..], _ => null);

        Assert.Equal(Keys[..30], await ScanAsync(store));
    }

    /// <summary>Cached records are removed without a search. That updates the key index, but misses the hidden rows.</summary>
    [Fact]
    public async Task Values_that_were_removed_while_a_key_was_corrupt_are_not_restored()
    {
        await FillAsync("old");
        Corrupt(Keys[29], offset: 0, mask: 0x80);
        var removed = Keys.FindAll(key => _folder.Execute($"""
            DELETE FROM live_keys WHERE key = x'{Hex(key)}'
            AND NOT EXISTS (SELECT 1 FROM records WHERE partition = {Partition} AND key = x'{Hex(key)}' AND hex(key) = '{Hex(key)}')
            """) > 0);
        _folder.Execute($"UPDATE facts SET value = value - {removed.Count} WHERE name = 'live_keys'");
        await using var store = await OpenAsync();
        var unreadable = new List<Key>();

        Assert.InRange(removed.Count, 2, Keys.Count);
        Assert.Equal(Keys.Except(removed), await ScanAsync(store, unreadable.Add));
        Assert.Equal(removed, unreadable);
        await Assert.AllAsync(unreadable, async key => Assert.True(await store.ReplaceCorruptAsync(key, record: null, None)));
        Assert.Equal(Keys.Count - removed.Count, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    [Theory]
    [InlineData(0, 0x80)]
    [InlineData(0, 0x01)]
    [InlineData(PartitionOffset, 0x02)]
    [Trait("Tier", "CI")]
    public async Task Lookup_misses_no_record_although_a_key_is_corrupt(int offset, byte mask)
    {
        await FillAsync("old");
        var intact = await File.ReadAllBytesAsync(_folder.DatabasePath);
        foreach (var key in Keys.Where(static (_, index) => index % 7 == 1))
        {
            await File.WriteAllBytesAsync(_folder.DatabasePath, intact);
            Corrupt(key, offset, mask);
            await using var store = await OpenAsync();

            await AssertAllHaveAsync(store, "old");
        }
    }

    [Theory]
    [InlineData("key = x'FF', seal = 1", false)]
    [InlineData("key = x'FF', changed_at_ms = 7", true)]
    public async Task Unreadable_row_gets_a_placeholder_only_if_the_key_index_cannot_name_it(string changeSql, bool isPlaceholder)
    {
        await FillAsync("old");
        _folder.Execute($"UPDATE records SET {changeSql} WHERE key = (SELECT max(key) FROM records)");
        await using var store = await OpenAsync();
        var corrupt = new List<Key>();

        await ScanAsync(store, corrupt.Add);

        Assert.Equal(isPlaceholder, Assert.Single(corrupt) != Keys[^1]);
        Assert.True(await store.ReplaceCorruptAsync(corrupt[0], record: null, None));
        Assert.Equal(Keys[..^1], await ScanAsync(store));
        Assert.Equal(Keys.Count - 1, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    [Fact]
    public async Task Repair_needs_no_space_for_a_copy_of_the_partition()
    {
        var value = new string('v', 600);
        await FillAsync(value);
        Corrupt(Keys[29], offset: 0, mask: 0x80);
        await using var store = await OpenAsync(maxSizeBytes: new FileInfo(_folder.DatabasePath).Length + (3 * 4096));

        Assert.Equal(Keys, await ScanAsync(store));
    }

    [Fact]
    public async Task Scan_skips_a_corrupt_row_if_the_disk_is_too_full_for_its_repair()
    {
        await FillAsync("old");
        _folder.Execute("""
            UPDATE records SET epoch = 7 WHERE key = (SELECT min(key) FROM records);
            CREATE TABLE ballast (bytes);
            CREATE TRIGGER fill_disk BEFORE DELETE ON records BEGIN INSERT INTO ballast VALUES (zeroblob(1000000)); END
            """);
        await using var store = await OpenAsync(maxSizeBytes: 1);
        var corrupt = new List<Key>();

        Assert.Equal(Keys[1..], await ScanAsync(store, corrupt.Add));
        Assert.Equal(Keys[0], corrupt[0]);
        Assert.Equal(Keys[0], (await Assert.ThrowsAsync<StoreCorruptException>(() => ScanAsync(store))).Key);
    }

    [Fact]
    public async Task Listing_from_the_records_misses_no_neighbour_of_a_corrupt_key()
    {
        await FillAsync("old");
        _folder.Execute($"{EarlierStoreFormats.RevertSql(5)}; VACUUM");
        var intact = await File.ReadAllBytesAsync(_folder.DatabasePath);
        for (var corrupt = 26; corrupt < 34; corrupt++)
        {
            await File.WriteAllBytesAsync(_folder.DatabasePath, intact);
            Corrupt(Keys[corrupt], offset: 0, mask: 0x01);
            await using var store = SqliteStoreFactory.Open(
                new() { Folder = _folder.FullPath }, Space, new FakeTimeProvider(), NullLogger.Instance,
                readVolumeSpace: _ => (KeyIndexRebuilder.MinFreeSizeBytes - 1, 1L << 30));

            var listed = await store.ScanKeysAsync(Query(Space, 100) with { Range = new(After: Keys[corrupt - 2]) }, None);

            Assert.Equal(Keys[corrupt - 1], listed.Keys[0].Key);
        }
    }

    /// <summary>An acceptor whose register reads as absent forgets its promise and its accepted proposal.</summary>
    [Theory]
    [InlineData(0, 0x80, false)]
    [InlineData(0, 0x01, false)]
    [InlineData(0, 0x4A, false)]
    [InlineData(PartitionOffset, 0x02, false)]
    [InlineData(0, 0x80, true)]
    [InlineData(PartitionOffset, 0x02, true)]
    public async Task Register_with_a_corrupt_key_reads_as_corrupt_and_hides_no_other(int offset, byte mask, bool isScan)
    {
        await using (var filled = await OpenAsync())
        {
            await Task.WhenAll(Keys.Select(key =>
                filled.ChangeRegisterAsync(key, _ => new(Record("v"), Register($"{key}")), None).AsTask()));
        }

        // SQLite stores a checksum of 2^31 or more in six bytes, and a smaller one in four.
        var checksum = BitConverter.GetBytes(RowChecksum.OfRegister(Keys[29].Utf8.Span, Keys[29].Utf8.Span));
        Flip([Partition, .. Keys[29].Utf8.Span, .. checksum.Take(checksum[3] >= 0x80 ? 6 : 4).Reverse()], 1 + offset, mask);
        await using var store = await OpenAsync();

        var registers = isScan
            ? [.. (await store.ReadRegistersAsync(Partition, after: null, limit: 100, None)).Select(static pair => pair.Value)]
            : await Task.WhenAll(Keys.Select(key => store.ReadRegisterAsync(key, None).AsTask()));

        Assert.Same(StoredRegister.Corrupt, registers[29]);
        Assert.Equal(Keys.Count, registers.Length);
        Assert.All(Keys.Zip(registers), pair => Assert.Contains(Text(pair.Second), new[] { $"{pair.First}", "" }));
    }

    [Theory]
    [InlineData(0x80, false)]
    [InlineData(0x01, false)]
    [InlineData(0x80, true)]
    public async Task Hint_with_a_corrupt_key_does_not_keep_the_hints_from_being_delivered(byte mask, bool isInIndex)
    {
        await using (var filled = await OpenAsync())
        {
            await Task.WhenAll(Keys.Select(key => filled.ChangeHintAsync("node-2", key, _ => Record("v"), None).AsTask()));
        }

        byte[] before = isInIndex ? "2"u8.ToArray() : [30];
        Flip([.. before, .. Keys[29].Utf8.Span], offset: 1, mask);
        await using var store = await OpenAsync();

        var hints = await store.ReadHintsAsync("node-2", afterSequence: 0, limit: 100, None);
        await Task.WhenAll(hints.Select(hint => store.ChangeHintAsync("node-2", hint.Key, _ => null, None).AsTask()));

        Assert.Equal(isInIndex ? Keys : Keys.Except([Keys[29]]), hints.Select(static hint => hint.Key));
        Assert.Empty(await store.CountHintsAsync(None));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Corrupt_key_in_the_index_of_large_values_loses_no_value(bool scansFirst)
    {
        var value = new string('v', 2000);
        await FillAsync(value);

        // The header of an index entry gives the types of the partition, the key and the row ID. Binary searches start in the middle.
        foreach (var key in Keys[28..32])
        {
            Flip([4, 1, (byte)(12 + (2 * key.Utf8.Length)), 1, Partition, .. key.Utf8.Span], offset: 5, mask: 0x10);
        }

        await using var store = await OpenAsync();
        if (scansFirst)
        {
            Assert.Equal(Keys, await ScanAsync(store));
        }

        await AssertAllHaveAsync(store, value);
    }

    private static string Hex(Key key) => Convert.ToHexString(key.Utf8.Span);

    private static async Task AssertAllHaveAsync(SqliteRecordStore store, string value)
    {
        await Assert.AllAsync(Keys, async key => Assert.Equal(value, Value(await store.ReadAsync(key, None))));
        Assert.Equal(Keys.Count, (await store.ReadStatisticsAsync(None)).LiveKeys);
        Assert.Equal(await store.ListFromRecordsAsync(Space), await store.ScanAllAsync(Query(Space, 500)));
        await store.AssertIndexIsRightAsync(Space);
    }

    private static async Task<List<Key>> ScanAsync(SqliteRecordStore store, Action<Key>? onCorrupt = null)
    {
        var keys = new List<Key>();
        IReadOnlyList<KeyValuePair<Key, StoredRecord>> page;
        do
        {
            page = await store.ReadPageAsync(Partition, keys.LastOrDefault(), PageSize, None, onCorrupt);
            keys.AddRange(page.Select(pair => pair.Key));
        }
        while (page.Count == PageSize && keys.Count <= Keys.Count);
        return keys;
    }

    private Task<SqliteRecordStore> OpenAsync(long maxSizeBytes = long.MaxValue) => SqliteRecordStore.OpenAsync(
        new() { Folder = _folder.FullPath, ReadConnections = 1, MaxSizeBytes = maxSizeBytes },
        Space, TimeProvider.System, NullLogger.Instance, None);

    private async Task FillAsync(string value)
    {
        await using var store = await OpenAsync();
        await store.ChangeAllAsync(Keys, _ => Record(value));
    }

    // Only in the records table is the key followed by the time of the change, 1,000. The actor epoch, 1, takes no bytes.
    private void Corrupt(Key key, int offset, byte mask) => Flip([Partition, .. key.Utf8.Span, 0x03, 0xE8], 1 + offset, mask);

    private void Flip(byte[] pattern, int offset, byte mask)
    {
        var bytes = File.ReadAllBytes(_folder.DatabasePath);
        Assert.True(bytes.AsSpan().IndexOf(pattern) >= 0);
        for (var at = bytes.AsSpan().IndexOf(pattern); at >= 0; at = bytes.AsSpan().IndexOf(pattern))
        {
            bytes[at + offset] ^= mask;
        }

        File.WriteAllBytes(_folder.DatabasePath, bytes);
    }
}
