using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.TestKit.Storage;
using DaprDynamo.UnitTests.Cluster;
using Xunit;

namespace DaprDynamo.UnitTests.Watches;

/// <summary>The expiry queue holds one entry per live value, and never skips an expiry without reporting the loss.</summary>
public class ExpiryQueueTests
{
    private static readonly Key TheKey = Key.FromText("session");
    private static readonly DottedVersionVectorSet None = DottedVersionVectorSet.Empty;
    private static readonly DottedVersionVectorSet Value = StoreSamples.RecordWithExpiries(1_000).Versions;

    private readonly ChangeLog _log = new(new ManualTime(), new());

    [Fact]
    public void Renewals_replace_the_queued_expiry()
    {
        var queue = LoadedQueue(maxSizeBytes: 1_000);
        queue.OnRecordChanged(TheKey, None, Value);

        for (var expiry = 1_000; expiry < 101_000; expiry++)
        {
            queue.OnRecordChanged(TheKey, Value.ExtendExpiry(expiry), Value.ExtendExpiry(expiry + 1));
        }

        queue.PublishExpiriesDueBy(200_000, limit: 10);
        Assert.Equal([101_000UL], LoggedExpiries());
        Assert.False(queue.HasOverflowed);
    }

    [Fact]
    public void Changes_that_are_reported_out_of_order_leave_only_the_newest_expiry()
    {
        var queue = LoadedQueue(maxSizeBytes: 1_000);

        queue.OnRecordChanged(TheKey, Value.ExtendExpiry(2_000), Value.ExtendExpiry(3_000));
        queue.OnRecordChanged(TheKey, Value, Value.ExtendExpiry(2_000));
        queue.OnRecordChanged(TheKey, None, Value);
        queue.PublishExpiriesDueBy(10_000, limit: 10);

        Assert.Equal([3_000UL], LoggedExpiries());
    }

    [Fact]
    public void Rescan_finds_an_expiry_that_was_dropped_from_the_full_queue()
    {
        var queue = LoadedQueue(maxSizeBytes: 0);
        queue.OnRecordChanged(TheKey, None, Value);
        Assert.False(queue.NeedsScan(0));
        queue.PublishExpiriesDueBy(5_000, limit: 10);
        queue.BeginScan(0).Dispose();
        Assert.Equal((true, 999), (queue.NeedsScan(0), queue.ExpiriesLoggedUpToMs));
        Assert.True(queue.HasOverflowed);

        using (var scan = queue.BeginScan(0))
        {
            scan.EnqueueExpiriesOf(TheKey, Value);
            scan.Complete();
        }

        Assert.Equal([1_000UL], LoggedExpiries());
        Assert.Equal((false, 5_000), (queue.NeedsScan(0), queue.ExpiriesLoggedUpToMs));
        Assert.False(queue.HasOverflowed);
    }

    [Fact]
    public void Change_log_reports_a_gap_when_the_clock_is_set_back_past_a_logged_expiry()
    {
        var queue = LoadedQueue(maxSizeBytes: 1_000);
        queue.OnRecordChanged(TheKey, None, Value);
        queue.PublishExpiriesDueBy(5_000, limit: 10);

        queue.RewindTo(2_000);
        Assert.False(_log.Read(after: 1, [], int.MaxValue).WasLogTruncated);

        queue.RewindTo(500);
        Assert.True(_log.Read(after: 1, [], int.MaxValue).WasLogTruncated);
    }

    private ExpiryQueue LoadedQueue(long maxSizeBytes)
    {
        var queue = new ExpiryQueue(new PartitionSpace(1), _log, maxSizeBytes);
        using var scan = queue.BeginScan(0);
        scan.Complete();
        return queue;
    }

    private List<ulong> LoggedExpiries()
    {
        var expiries = new List<ulong>();
        var entries = _log.Read(after: 0, [], int.MaxValue).Changes.Span;
        while (PackedChange.TryRead(ref entries, out var entry))
        {
            expiries.Add(entry.RecordDigestOrExpiryMs);
        }

        return expiries;
    }
}
