using System.Buffers.Binary;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.UnitTests.Storage.ReceiptContract;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Tests receipts that are in the write-ahead log, in the database, or in both. The tests close a store to move its receipts into the
/// database.
/// </summary>
public sealed class SqliteReceiptTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Stored_request_outcomes_are_recovered_after_a_crash_and_paged_in_order()
    {
        StoredReceipt[] all = [ReceiptAt(1, 1), ReceiptAt(1, ulong.MaxValue), ReceiptAt(1UL << 63, 5), ReceiptAt(ulong.MaxValue, 2)];
        await StoreAndCloseAsync(all[1], all[3]);
        await using var store = await OpenAsync(_folder);
        await store.Receipts.AddAsync([all[2], all[0]], None);
        using var killed = _folder.CopyAfterKill();

        await using var recovered = await OpenAsync(killed);

        Assert.Equal(all, await recovered.Receipts.ReadPageAsync(default, ulong.MaxValue, 10, None));
        Assert.Equal(all[1..3], await recovered.Receipts.ReadPageAsync(all[0].Key, 1UL << 63, 10, None));
        Assert.Equal(all[..2], await recovered.Receipts.ReadPageAsync(default, ulong.MaxValue, 2, None));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(9)]
    public async Task Lookup_finds_stored_request_outcomes_in_both_the_database_and_the_log(int inDatabase)
    {
        StoredReceipt[] all = [.. Enumerable.Range(1, 9).Select(id => ReceiptAt(Key("k").RingPosition, (ulong)id))];
        await StoreAndCloseAsync([.. all[..inDatabase], ReceiptAt(Key("other").RingPosition, 10)]);
        await using var store = await OpenAsync(_folder);
        await store.Receipts.AddAsync(all[inDatabase..], None);

        var found = await store.Receipts.FindAsync(Key("k"), [9, 1, 2, 4, 5, 10, 7], None);

        Assert.Equal<ulong>([1, 2, 4, 5, 7, 9], found.Matches.Select(receipt => receipt.RequestId).Order());
        Assert.True((await store.Receipts.FindAsync(Key("k"), [10], None)).KeyHasAnyReceipt);
    }

    [Fact]
    public async Task Only_request_outcomes_older_than_the_retention_period_are_deleted()
    {
        await StoreAndCloseAsync([.. Enumerable.Range(1, 9).Select(i => ReceiptAt((ulong)i % 2 << 63, (ulong)i, storedAtMs: i))]);
        await using var store = await OpenAsync(_folder);
        ReceiptKey? cursor = default(ReceiptKey);
        for (var page = 0; page < 5; page++)
        {
            cursor = await store.Receipts.DeleteExpiredAsync(cursor!.Value, limit: 2, (FromMs: 4, ToMs: 6), None);
        }

        Assert.Null(cursor);
        Assert.Equal([4, 6, 5], (await store.Receipts.ReadPageAsync(default, ulong.MaxValue, 10, None)).Select(row => row.StoredAtMs));
    }

    [Fact]
    public async Task Corrupt_stored_outcome_is_read_as_a_request_with_an_unknown_outcome()
    {
        await StoreAndCloseAsync(ReceiptAt(Key("k").RingPosition, 7));
        _folder.Execute("UPDATE receipts SET receipt = x'00'");
        await using var store = await OpenAsync(_folder);

        Assert.Equal(Receipt.WithUnknownOutcome(7), Assert.Single((await store.Receipts.FindAsync(Key("k"), [7], None)).Matches));
    }

    [Theory]
    [InlineData(0, 0x80)]
    [InlineData(0, 0x20)]
    [InlineData(7, 0x01)]
    [InlineData(8, 0x40)]
    [Trait("Tier", "CI")]
    public async Task Corrupt_key_of_a_receipt_hides_no_receipt_from_lookups_or_transfers(int offset, byte mask)
    {
        List<Key> keys = [.. StoreKeys.Numbered("key/", 20).OrderBy(static key => key.RingPosition)];
        StoredReceipt[] all = [.. keys.Select(static key => ReceiptAt(key.RingPosition, 7))];
        await StoreAndCloseAsync(all);
        var intact = await File.ReadAllBytesAsync(_folder.DatabasePath);
        foreach (var corrupted in (int[])[0, 9, 10, 19])
        {
            var position = new byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64BigEndian(position, all[corrupted].Position ^ (1UL << 63));
            var bytes = intact.ToArray();
            bytes[intact.AsSpan().IndexOf(position) + offset] ^= mask;
            await File.WriteAllBytesAsync(_folder.DatabasePath, bytes);
            await using (var store = await OpenAsync(_folder))
            {
                await Assert.AllAsync(keys, async key =>
                    Assert.Equal(all[0].Receipt, Assert.Single((await store.Receipts.FindAsync(key, [7], None)).Matches)));
            }

            await File.WriteAllBytesAsync(_folder.DatabasePath, bytes);
            await using var source = await OpenAsync(_folder);
            var page = await source.Receipts.ReadPageAsync(new(all[9].Position, 0), all[10].Position, 10, None);
            Assert.Equal(all[9..11], page.Intersect(all));
        }
    }

    [Fact]
    public async Task Upgrade_from_schema_5_adds_the_request_outcome_table_and_keeps_Paxos_state()
    {
        await using (var old = await OpenAsync(_folder))
        {
            await old.ChangeRegisterAsync(Key("k"), held => held with { Register = Register("1") }, None);
        }

        _folder.Execute(EarlierStoreFormats.RevertSql(5));
        await StoreAndCloseAsync(ReceiptAt(Key("k").RingPosition, 7));
        await using var store = await OpenAsync(_folder);

        Assert.Equal("1", Text(await store.ReadRegisterAsync(Key("k"), None)));
        Assert.Single((await store.Receipts.FindAsync(Key("k"), [7], None)).Matches);
    }

    private static Task<SqliteRecordStore> OpenAsync(StoreFolder folder) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = folder.FullPath }, new PartitionSpace(8), TimeProvider.System, NullLogger.Instance, None);

    private async Task StoreAndCloseAsync(params StoredReceipt[] receipts)
    {
        await using var store = await OpenAsync(_folder);
        await store.Receipts.AddAsync(receipts, None);
    }
}
