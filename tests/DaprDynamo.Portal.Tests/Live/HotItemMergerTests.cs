using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class HotItemMergerTests
{
    private static readonly HotListResponse Empty = new(0, [], 0);

    [Fact]
    public void Rates_add_up_and_a_node_that_omits_a_key_widens_its_error_bound()
    {
        var hot = HotItemMerger.Merge(
        [
            new(30, new(600, [new("a", 300, 30), new("b", 60, 0)], 30), Empty, Empty),
            new(60, new(1200, [new("a", 600, 0)], 120), Empty, Empty),
        ]);

        Assert.Equal([new HotItem("a", 20, 1, 0.5), new HotItem("b", 2, 2, 0.05)], hot.Keys);
    }

    [Fact]
    public void Hot_keys_of_a_node_disappear_when_it_stops()
    {
        var log = new ActivityLog();
        var stats = TestStats.Of(100) with { Hot = new(30, new(30, [new("a", 30, 0)], 0), Empty, Empty) };
        log.Add("node-1", stats, TestRequests.Start);
        Assert.Equal("a", Assert.Single(log.Hot.Keys).Name);

        log.RecordStop("node-1", TestRequests.Start.AddSeconds(2));

        Assert.Same(HotItems.None, log.Hot);
    }
}
