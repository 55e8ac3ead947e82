using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public class MajorityReachTests
{
    private static readonly PartitionSpace Space = new(256);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Four_of_six_nodes_are_the_majority_side_and_two_are_not(int zones)
    {
        var placement = Placement.Of(Space, 3, RingBuilder.Build(Space, 6, zones: zones));
        var ids = placement.Members.Select(member => member.NodeId).ToList();

        foreach (var (one, other) in ids.SelectMany(one => ids.Where(other => other != one).Select(other => (one, other))))
        {
            Assert.False(MajorityReach.Of(placement, nodeId => nodeId == one || nodeId == other).IsMajoritySide);
            Assert.True(MajorityReach.Of(placement, nodeId => nodeId != one && nodeId != other).IsMajoritySide);
        }
    }

    [Fact]
    public void Two_small_zones_are_the_majority_side_although_the_third_has_more_nodes()
    {
        var members = RingBuilder.Build(Space, 6).Select((member, index) => member with { Zone = index < 2 ? $"small-{index}" : "large" });
        var placement = Placement.Of(Space, 3, members);

        Assert.Equal(new(256, 256), MajorityReach.Of(placement, nodeId => nodeId is "node-1" or "node-2"));
        Assert.Equal(new(0, 256), MajorityReach.Of(placement, nodeId => nodeId is not ("node-1" or "node-2")));
    }
}
