using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class PlanSummaryTests
{
    [Theory]
    [InlineData(126, 126, "126 partition replicas will move. This is the theoretical minimum.")]
    [InlineData(126, 128, "126 partition replicas will move. This is the theoretical minimum.")]
    [InlineData(126, 125.4, "126 partition replicas will move. This is the theoretical minimum.")]
    [InlineData(1300, 1200, "1,300 partition replicas will move; the theoretical minimum is 1,200.")]
    [InlineData(1, 1, "1 partition replica will move. This is the theoretical minimum.")]
    [InlineData(0, 0, "No data has to be copied.")]
    public void Summary_compares_moved_replicas_with_the_theoretical_minimum(int moved, double unavoidable, string text) =>
        Assert.Equal(text, PlanSummary.DescribeMoves(TestPlans.WithNodes(3, moved, unavoidable)));

    [Fact]
    public void Ring_change_duration_is_unknown_if_no_earlier_transfer_was_measured() =>
        Assert.StartsWith("Unknown", PlanSummary.DescribeDuration(TestPlans.WithNodes(3), TransferSpeed.Of([])), StringComparison.Ordinal);

    [Fact]
    public void Duration_is_estimated_from_the_last_transfer()
    {
        // The transfer copies 20 partitions in 2 s. Two nodes report its progress, and the last event marks its completion.
        ClusterEvent[] events =
        [
            TransferProgress(1, "node-4", 0, 40, 0),
            TransferProgress(2, "node-1", 0, 40, 0),
            TransferProgress(3, "node-4", 1, 40, 10),
            TransferProgress(4, "node-1", 1, 40, 10),
            TransferProgress(5, "node-4", 2, 40, 20),
            TransferProgress(6, "node-4", 3, 0, 0),
        ];
        // The plan has two nodes that each copy 63 partitions, at 10 partitions a second.
        Assert.Equal(
            "About 7 s, at the speed of the last transfer",
            PlanSummary.DescribeDuration(TestPlans.WithNodes(3), TransferSpeed.Of(events)));
    }

    [Fact]
    public void Byte_rate_of_almost_empty_partitions_is_not_extrapolated() => Assert.StartsWith(
        "At least 7 s",
        PlanSummary.DescribeDuration(TestPlans.WithNodes(3), new TransferSpeed(PartitionsPerSecond: 10, BytesPerSecond: 75)),
        StringComparison.Ordinal);

    private static ClusterEvent TransferProgress(long id, string reporterId, int second, int total, int done) =>
        new(id, reporterId, new TransferEvent("node-4", done, total, done * 1000L) { At = DateTimeOffset.UnixEpoch.AddSeconds(second) });
}
