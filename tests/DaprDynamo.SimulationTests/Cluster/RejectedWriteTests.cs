using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.SimulationTests.Cluster;

public sealed class RejectedWriteTests
{
    /// <summary>A watch would otherwise report the delete or expiry of a value that no replica has stored.</summary>
    [Fact]
    public async Task Write_that_a_full_disk_rejects_is_not_in_the_change_log()
    {
        var node = await IdleNode.CreateAsync();
        await using var store = new MemoryRecordStore(node.Space, maxSizeBytes: 1);
        var records = new LocalRecords(store, node.Space, node.Time, node.ClusterTime, node.Options);

        await Assert.ThrowsAsync<StoreFullException>(() => records.UpdateRecordAsync(Key("cart"), Write("v")).AsTask());

        Assert.Equal(0, records.ChangeLogRecorder.Log.LastEntryNumber);
    }
}
