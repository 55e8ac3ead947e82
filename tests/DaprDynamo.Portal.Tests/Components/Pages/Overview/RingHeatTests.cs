using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class RingHeatTests
{
    [Theory]
    [InlineData("cart", 256, 84)]
    [InlineData("cart", 1024, 336)]
    [InlineData("cart", 1, 0)]
    [InlineData("a/b ü", 256, 200)]
    public void Heat_map_assigns_a_key_to_the_same_partition_as_the_nodes_do(string key, int partitions, int partition)
    {
        var request = TestRequests.Trace(("node-1", TestRequests.Put(1) with { Key = key }));
        Assert.Equal(RingHeat.MaxHeatLevel, RingHeat.LevelsByRequestCount([request], partitions)[partition]);
    }

    [Fact]
    public void Partition_with_the_most_requests_is_the_hottest()
    {
        var requests = Enumerable.Repeat("cart", 10)
            .Append("other")
            .Select(key => TestRequests.Trace(("node-1", TestRequests.Put(1) with { Key = key })));
        var heat = RingHeat.LevelsByRequestCount(requests, 256);
        Assert.Equal(RingHeat.MaxHeatLevel, heat[84]);
        Assert.Equal(1, heat[new PartitionSpace(256).PartitionOf(Key.FromText("other"))]);
        Assert.Equal(254, heat.Count(level => level == 0));
    }

    [Fact]
    public void No_partition_is_hot_without_requests() =>
        Assert.All(RingHeat.LevelsByRequestCount([], 16), level => Assert.Equal(0, level));
}
