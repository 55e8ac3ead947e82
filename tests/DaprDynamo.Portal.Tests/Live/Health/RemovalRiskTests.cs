using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class RemovalRiskTests
{
    [Theory]
    [InlineData(0, 0, "node-1")]
    [InlineData(8, 0, "node-1", "node-2")]
    [InlineData(8, 0, "node-2")]
    [InlineData(8, 4, "node-1", "node-2", "node-3")]
    public void Removed_member_is_counted_together_with_all_dead_ones(int atRisk, int lost, params string[] deadIds) =>
        Assert.Equal((atRisk, lost), RemoveFirst(TestSnapshots.Of(5, 20).WithDead(deadIds)));

    [Fact]
    public void Second_removal_counts_the_copies_that_the_first_left_incomplete() => Assert.Equal(
        (7, 0),
        RemoveFirst(TestSnapshots.Of(3, 20).WithDead("node-1")
            .With("node-2", member => member with { IncompleteCopies = new(3, ["node-1"]) })
            .With("node-3", member => member with { IncompleteCopies = new(4, ["node-1"]) })));

    [Fact]
    public void Survivor_that_is_catching_up_may_lack_any_write() => Assert.Equal(
        (8, 0), RemoveFirst(TestSnapshots.Of(5, 20).WithDead("node-1").With("node-2", member => member with { IsReady = false })));

    private static (int AtRisk, int Lost) RemoveFirst(ClusterSnapshot cluster)
    {
        var risk = RemovalRisk.Of(cluster.Members!, cluster.Ring!, "node-1");
        return (risk.PartitionsAtRisk, risk.PartitionsLost);
    }
}
