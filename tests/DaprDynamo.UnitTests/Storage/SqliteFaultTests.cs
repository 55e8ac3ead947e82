using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests the SQLite store on a full disk and with corrupt files.</summary>
public sealed class SqliteFaultTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Full_disk_fails_only_writes_and_only_until_space_is_freed()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, MaxSizeBytes = 512 * 1024 });
        var value = new string('x', 16 * 1024);
        var stored = 0;
        StoreFullException? full = null;
        while (full is null)
        {
            Assert.InRange(stored, 0, 100);
            try
            {
                await store.ChangeAsync(Key($"k{stored}"), Write(value), None);
                stored++;
            }
            catch (StoreFullException error)
            {
                full = error;
            }
        }

        Assert.Contains(_folder.DatabasePath, full.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<StoreFullException>(() => store.ChangeHintAsync("node-2", Key("h"), Write(value), None).AsTask());
        for (var i = 0; i < stored; i++)
        {
            Assert.Equal(value, Value(await store.ReadAsync(Key($"k{i}"), None)));
        }

        Assert.Null(await store.ReadAsync(Key($"k{stored}"), None));
        Assert.Equal((stored, 0), await LiveAndHintsAsync(store));

        await store.ChangeAsync(Key("k0"), _ => null, None);
        await store.ChangeAsync(Key("k1"), _ => null, None);
        Assert.Equal(1ul, Counter(await store.ChangeAsync(Key("again"), Write(value), None)));
        Assert.Equal((stored - 1, 0), await LiveAndHintsAsync(store));
    }

    /// <summary>
    /// Checks that a closed store reserves disk space in its lock file. Opening a database makes SQLite create two files, which would
    /// otherwise fail on a full disk.
    /// </summary>
    [Fact]
    public async Task Closed_store_reserves_space_so_that_it_can_reopen_on_a_full_disk()
    {
        await (await OpenAsync(new() { Folder = _folder.FullPath })).DisposeAsync();
        Assert.InRange(new FileInfo(Path.Combine(_folder.FullPath, "store.lock")).Length, 64 * 1024, 128 * 1024);
    }

    [Fact]
    public async Task Truncated_file_is_rejected()
    {
        await FillAsync();
        using (var file = File.OpenWrite(_folder.DatabasePath))
        {
            file.SetLength(file.Length / 2);
        }

        await AssertOpenFailsAsync();
    }

    [Fact]
    public async Task Store_fails_to_open_when_its_database_file_was_truncated_to_zero_bytes()
    {
        await FillAsync();
        await File.WriteAllBytesAsync(_folder.DatabasePath, []);
        await AssertOpenFailsAsync();
    }

    [Fact]
    public async Task Opening_a_store_fails_if_its_database_file_was_deleted()
    {
        await FillAsync();
        File.Delete(_folder.DatabasePath);
        await AssertOpenFailsAsync();
        Assert.False(File.Exists(_folder.DatabasePath));
    }

    [Fact]
    public async Task File_that_is_not_a_database_is_rejected()
    {
        await File.WriteAllTextAsync(_folder.DatabasePath, string.Concat(Enumerable.Repeat("no database at all. ", 1000)));
        await AssertOpenFailsAsync();
    }

    [Fact]
    public async Task Corrupt_small_file_is_rejected_at_startup()
    {
        await FillAsync();
        Overwrite();
        await AssertOpenFailsAsync();
    }

    [Fact]
    public async Task Corruption_in_a_large_file_is_detected_on_read()
    {
        await FillAsync();
        Overwrite();
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, MaxSizeBytesForIntegrityCheck = 0 });
        var errors = 0;
        for (var i = 0; i < 100; i++)
        {
            try
            {
                await store.ReadAsync(Key($"k{i:00}"), None);
            }
            catch (StoreCorruptException error)
            {
                AssertNamesRemedy(error);
                errors++;
            }
        }

        Assert.InRange(errors, 1, 100);
    }

    [Fact]
    public async Task Flipped_byte_corrupts_only_its_own_record()
    {
        await FillAsync();
        Flip(_folder.DatabasePath, "value-k42");
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        var error = await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadAsync(Key("k42"), None).AsTask());
        Assert.Equal(Key("k42"), error.Key);
        Assert.DoesNotContain("delete this node's data directory", error.Message, StringComparison.Ordinal);
        Assert.True(await store.HasRecordAsync(Key("k42"), None));
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadPageAsync(0, Key("k40"), 10, None).AsTask());
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadHintAsync("node-2", Key("k42"), None).AsTask());
        var sameCommit = store.ChangeAsync(Key("k43"), Write("w"), None).AsTask();
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ChangeAsync(Key("k42"), Write("w"), None).AsTask());
        Assert.Equal(2ul, Counter(await sameCommit));
        Assert.Equal(
            41,
            (await store.ReadPageAsync(0, null, 41, None)).Count(
                pair => Value(pair.Value)!.StartsWith("value-", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Reading_a_page_of_records_skips_and_reports_the_corrupt_ones()
    {
        await FillAsync();
        Flip(_folder.DatabasePath, "value-k42");
        Flip(_folder.DatabasePath, "value-k44");
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        var corrupt = new List<Key>();

        var page = await store.ReadPageAsync(0, Key("k40"), 4, None, corrupt.Add);

        Assert.Equal([Key("k41"), Key("k43"), Key("k45"), Key("k46")], page.Select(pair => pair.Key));
        Assert.Equal([Key("k42"), Key("k44")], corrupt);
    }

    [Fact]
    public async Task Replacing_a_corrupt_record_keeps_the_statistics_correct()
    {
        await FillAsync();
        Flip(_folder.DatabasePath, "value-k42");
        Flip(_folder.DatabasePath, "value-k44");
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });

        Assert.True(await store.ReplaceCorruptAsync(Key("k42"), Record("fetched"), None));
        Assert.True(await store.ReplaceCorruptAsync(Key("k44"), null, None));
        Assert.False(await store.ReplaceCorruptAsync(Key("k43"), Record("fetched"), None));
        Assert.False(await store.ReplaceCorruptAsync(Key("unknown"), Record("fetched"), None));

        Assert.Equal("fetched", Value(await store.ReadAsync(Key("k42"), None)));
        Assert.Null(await store.ReadAsync(Key("k44"), None));
        Assert.StartsWith("value-k43", Value(await store.ReadAsync(Key("k43"), None)), StringComparison.Ordinal);
        Assert.Null(await store.ReadAsync(Key("unknown"), None));
        Assert.Equal((99, 100), await LiveAndHintsAsync(store));
    }

    /// <summary>A corrupt register must not read as missing: the acceptor would forget its promise, which breaks Paxos.</summary>
    [Fact]
    public async Task Corrupt_Paxos_state_is_reported_and_does_not_affect_the_stored_value()
    {
        await FillAsync();
        Flip(_folder.DatabasePath, "promise-k42");
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });

        Assert.Same(StoredRegister.Corrupt, await store.ReadRegisterAsync(Key("k42"), None));
        Assert.Equal(100, (await store.ReadRegistersAsync(0, null, 200, None)).Count);
        Assert.Equal(2ul, Counter(await store.ChangeAsync(Key("k42"), Write("w"), None)));
        var changed = await store.ChangeRegisterAsync(
            Key("k42"), held => held with { Register = held.Register == StoredRegister.Corrupt ? Register("mended") : null }, None);

        Assert.Equal(("w", "mended"), (Value(changed.Record), Text(changed.Register)));
    }

    [Fact]
    public async Task Updating_a_corrupt_hint_treats_it_as_missing()
    {
        await FillAsync();
        Flip(_folder.DatabasePath, "value-k42");
        Flip(_folder.DatabasePath, "value-k44");
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });

        Assert.Null(await store.ChangeHintAsync("node-2", Key("k42"), current => current, None));
        Assert.Equal(1ul, Counter(await store.ChangeHintAsync("node-2", Key("k44"), Write("again"), None)));

        Assert.Equal(99, (await store.ReadHintsAsync("node-2", 0, 200, None)).Count);
        Assert.Equal((100, 99), await LiveAndHintsAsync(store));
    }

    [Theory]
    [InlineData("UPDATE records SET epoch = epoch + 1 WHERE key = CAST('k42' AS BLOB)")]
    [InlineData("UPDATE records SET changed_at_ms = changed_at_ms + 1 WHERE key = CAST('k42' AS BLOB)")]
    [InlineData(
        "UPDATE records SET versions = (SELECT versions FROM records WHERE key = CAST('k43' AS BLOB)) WHERE key = CAST('k42' AS BLOB)")]
    [InlineData("UPDATE records SET versions = x'01' WHERE key = CAST('k42' AS BLOB)")]
    [Trait("Tier", "CI")]
    public async Task Record_with_an_externally_modified_column_is_reported_as_corrupt(string sql)
    {
        await FillAsync();
        Assert.Equal(1, _folder.Execute(sql));
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadAsync(Key("k42"), None).AsTask());
    }

    [Theory]
    [InlineData("DELETE FROM large_records WHERE key = CAST('k00001' AS BLOB)")]
    [InlineData("UPDATE large_records SET value = (SELECT value FROM large_records WHERE key = CAST('other' AS BLOB))")]
    public async Task Record_whose_large_value_is_missing_or_wrong_is_reported_as_corrupt(string sql)
    {
        await using (var filled = await OpenAsync(new() { Folder = _folder.FullPath }))
        {
            await filled.ChangeAsync(Key("k00001"), Write(new string('x', 2000)), None);
            await filled.ChangeAsync(Key("other"), Write(new string('y', 2000)), None);
        }

        _folder.Execute(sql);
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        var error = await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadAsync(Key("k00001"), None).AsTask());
        Assert.Equal(Key("k00001"), error.Key);
    }

    [Fact]
    public async Task Externally_modified_metadata_is_reported_as_corrupt()
    {
        await FillAsync();
        Assert.Equal(1, _folder.Execute("UPDATE metadata SET value = x'FF' WHERE name = 'epoch'"));
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        await Assert.ThrowsAsync<StoreCorruptException>(() => store.ReadMetadataAsync("epoch", None).AsTask());
    }

    private static Task<SqliteRecordStore> OpenAsync(SqliteStoreOptions options) =>
        SqliteRecordStore.OpenAsync(options with { ReadConnections = 2 }, OnePartition, TimeProvider.System, NullLogger.Instance, None);

    private static async Task<(long Live, long Hints)> LiveAndHintsAsync(SqliteRecordStore store)
    {
        var statistics = await store.ReadStatisticsAsync(None);
        return (statistics.LiveKeys, statistics.Hints);
    }

    private async Task FillAsync()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        var changes = Enumerable.Range(0, 100).SelectMany(i => new Task[]
        {
            store.ChangeAsync(Key($"k{i:00}"), Write($"value-k{i:00}-{new string('x', 400)}"), None).AsTask(),
            store.ChangeHintAsync("node-2", Key($"k{i:00}"), Write($"value-k{i:00}"), None).AsTask(),
            store.ChangeRegisterAsync(Key($"k{i:00}"), held => held with { Register = Register($"promise-k{i:00}") }, None).AsTask(),
        });
        await Task.WhenAll(changes);
        await store.WriteMetadataAsync("epoch", new byte[] { 1 }, None);
    }

    private async Task AssertOpenFailsAsync() =>
        AssertNamesRemedy(await Assert.ThrowsAsync<StoreCorruptException>(() => OpenAsync(new() { Folder = _folder.FullPath })));

    private void AssertNamesRemedy(StoreCorruptException error)
    {
        Assert.Contains(_folder.DatabasePath, error.Message, StringComparison.Ordinal);
        Assert.Contains("'restored'", error.Message, StringComparison.Ordinal);
        Assert.Contains("copies its data from those replicas", error.Message, StringComparison.Ordinal);
    }

    // Overwrites the database pages that contain one of the records.
    private void Overwrite() => _folder.OverwritePages(static page => page.AsSpan().IndexOf("value-k50-"u8) >= 0);

    // Flips one bit in every occurrence of the text in the file.
    private static void Flip(string path, string text)
    {
        var bytes = File.ReadAllBytes(path);
        var needle = Encoding.UTF8.GetBytes(text);
        var flipped = 0;
        for (var at = bytes.AsSpan().IndexOf(needle); at >= 0; at = bytes.AsSpan().IndexOf(needle))
        {
            bytes[at + 2] ^= 0x10;
            flipped++;
        }

        Assert.InRange(flipped, 1, 10);
        File.WriteAllBytes(path, bytes);
    }
}
