using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

public sealed class MemoryRecordStoreTests : HintContract
{
    protected override Task<IRecordStore> OpenAsync(PartitionSpace space) => Task.FromResult<IRecordStore>(new MemoryRecordStore(space));

    [Fact]
    public void Every_call_completes_synchronously()
    {
        Assert.True(Store.ChangeAsync(Key("k"), Write("v"), None).AsTask().IsCompletedSuccessfully);
        Assert.True(Store.ReadAsync(Key("k"), None).AsTask().IsCompletedSuccessfully);
        Assert.True(Store.WriteMetadataAsync("m", new byte[1], None).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Receipts_of_one_key_leave_space_for_other_keys_until_they_expire()
    {
        await using var store = new MemoryRecordStore(OnePartition, maxSizeBytes: 1024 * 1024);
        var busy = Key("busy");
        for (var id = 1ul; store.Receipts.HasSpaceFor(busy); id++)
        {
            await store.Receipts.AddAsync([new(busy.RingPosition, new(id, Write: null), StoredAtMs: 1)], None);
        }

        Assert.InRange((await store.ReadStatisticsAsync(None)).SizeBytes, 900_000, 950_000);
        Assert.True(store.Receipts.HasSpaceFor(Key("other")));
        await store.ChangeAsync(Key("other"), Write(new string('a', 50_000)), None);
        await store.Receipts.DeleteExpiredAsync(after: default, limit: 10_000, (FromMs: 2, ToMs: 3), None);
        Assert.True(store.Receipts.HasSpaceFor(busy));
    }

    [Fact]
    public async Task Full_store_rejects_writes_that_grow_it_but_accepts_writes_that_shrink_it()
    {
        await using var store = new MemoryRecordStore(OnePartition, generation: 5, maxSizeBytes: 4096);
        Assert.Equal(5ul, store.StorageGeneration);
        await store.ChangeAsync(Key("a"), Write(new string('a', 3000)), None);
        await Assert.ThrowsAsync<StoreFullException>(() => store.ChangeAsync(Key("b"), Write(new string('b', 3000)), None).AsTask());
        Assert.Null(await store.ReadAsync(Key("b"), None));
        Assert.Equal(1ul, Counter(await store.ReadAsync(Key("a"), None)));
        await store.ChangeAsync(Key("a"), Write("a"), None);
        await store.ChangeAsync(Key("b"), Write(new string('b', 1000)), None);
        Assert.Equal(2, (await store.ReadStatisticsAsync(None)).LiveKeys);
        await store.ChangeAsync(Key("a"), _ => null, None);
        await store.ChangeAsync(Key("b"), _ => null, None);
        Assert.Equal(0, (await store.ReadStatisticsAsync(None)).SizeBytes);
    }
}
