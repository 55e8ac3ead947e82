using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class TombstoneQueueTests
{
    private static readonly Key SomeKey = Key.FromText("some key");

    private readonly ManualTime _time = new();
    private readonly TombstoneQueue _queue;

    public TombstoneQueueTests() =>
        _queue = new(new PartitionSpace(16), _time, new ClusterTime(_time), graceMs: 10_000, new() { MaxQueuedTombstones = 100 });

    [Fact]
    public void Key_deleted_twice_appears_in_the_reaping_queue_only_once()
    {
        Delete();
        AdvanceSeconds(0.5);
        Delete();
        AdvanceSeconds(10);
        Assert.Equal(SomeKey, Assert.Single(_queue.TakeDue(1)));

        _queue.ScheduleRetry(SomeKey, ReapDelayReason.ReplicaDiffers);
        AdvanceSeconds(0.9);
        Assert.Empty(_queue.TakeDue(10));
        AdvanceSeconds(0.5);
        Assert.Equal(SomeKey, Assert.Single(_queue.TakeDue(10)));
        AdvanceSeconds(100);
        Assert.Empty(_queue.TakeDue(10));
    }

    private void Delete() =>
        _queue.Add(SomeKey, new StoredRecord(DottedVersionVectorSet.Empty, ActorEpoch: 0, _time.GetUtcNow().ToUnixTimeMilliseconds()));

    private void AdvanceSeconds(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));
}
