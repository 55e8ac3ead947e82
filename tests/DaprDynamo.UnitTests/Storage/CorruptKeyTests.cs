using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Corrupts a stored key in place, so that its row is out of order in SQLite's B-tree.</summary>
public sealed class CorruptKeyTests : IDisposable
{
    private const byte Partition = 5;
    private const int PageSize = 7;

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

    [Fact]
    public async Task Removing_the_neighbour_of_a_corrupt_key_does_not_remove_the_corrupt_row()
    {
        await FillAsync("old");
        Corrupt(Keys[29], offset: 0, mask: 0x80);
        await using var store = await OpenAsync();

        await store.ChangeAllAsync(Keys[30..], _ => null);

        Assert.Contains(Keys[29], await ScanAsync(store));
    }

    [Fact]
    public async Task Value_that_was_deleted_while_its_key_was_corrupt_is_not_restored()
    {
        await FillAsync("old");
        Corrupt(Keys[^1], offset: 0, mask: 0x80);
        await using var store = await OpenAsync();
        await store.ChangeAsync(Keys[^1], _ => Tombstone(), None);
        await store.ChangeAsync(Keys[^1], _ => null, None);
        var corrupt = new List<Key>();

        Assert.Equal(Keys[..^1], await ScanAsync(store, corrupt.Add));
        Assert.Equal([Keys[^1]], corrupt);
    }

    [Fact]
    public async Task Row_whose_key_cannot_be_recovered_is_reported_as_a_corrupt_record()
    {
        await FillAsync("old");
        _folder.Execute("UPDATE records SET key = x'FF', seal = 1 WHERE key = (SELECT min(key) FROM records)");
        await using var store = await OpenAsync();
        var corrupt = new List<Key>();

        await ScanAsync(store, corrupt.Add);

        Assert.True(await store.ReplaceCorruptAsync(Assert.Single(corrupt), record: null, None));
        Assert.Equal(Keys[1..], await ScanAsync(store));
        Assert.Equal(Keys.Count - 1, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    private static async Task AssertAllHaveAsync(SqliteRecordStore store, string value)
    {
        await Assert.AllAsync(Keys, async key => Assert.Equal(value, Value(await store.ReadAsync(key, None))));
        Assert.Equal(Keys.Count, (await store.ReadStatisticsAsync(None)).LiveKeys);
        Assert.Equal(await store.ListFromRecordsAsync(Space), await store.ScanAllAsync(Query(Space, 500)));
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

    private Task<SqliteRecordStore> OpenAsync() => SqliteRecordStore.OpenAsync(
        new() { Folder = _folder.FullPath, ReadConnections = 1 }, Space, TimeProvider.System, NullLogger.Instance, None);

    private async Task FillAsync(string value)
    {
        await using var store = await OpenAsync();
        await store.ChangeAllAsync(Keys, _ => Record(value));
    }

    private void Corrupt(Key key, int offset, byte mask)
    {
        // Only in the records table is the key followed by the time of the change, 1,000. The actor epoch, 1, takes no bytes.
        byte[] rowStart = [Partition, .. key.Utf8.Span, 0x03, 0xE8];
        var bytes = File.ReadAllBytes(_folder.DatabasePath);
        Assert.True(bytes.AsSpan().IndexOf(rowStart) >= 0);
        for (var at = bytes.AsSpan().IndexOf(rowStart); at >= 0; at = bytes.AsSpan().IndexOf(rowStart))
        {
            bytes[at + 1 + offset] ^= mask;
        }

        File.WriteAllBytes(_folder.DatabasePath, bytes);
    }
}
