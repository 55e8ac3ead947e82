using DaprDynamo.Cluster.Records;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public sealed class DiskActivityTests
{
    [Fact]
    public void Write_waiting_for_a_flush_counts_as_stuck_only_if_the_flush_stalls()
    {
        var writes = new DiskActivity();
        writes.RecordCallStarted();

        long[] flushedChunks = [1, 2, 3, 3, 3];

        Assert.Equal([0, 0, 0, 1, 2], flushedChunks.Select(writes.SampleConsecutiveStalls));
    }

    [Fact]
    public void Store_call_that_never_reached_the_disk_does_not_count_as_disk_progress()
    {
        var reads = new DiskActivity();
        reads.RecordCallStarted();
        reads.SampleConsecutiveStalls();

        reads.RecordCallStarted();
        reads.RecordCallEnded(hasReachedDisk: false);

        Assert.Equal(2, reads.SampleConsecutiveStalls());
    }
}
