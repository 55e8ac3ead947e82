using Bunit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class ZonesLineTests : PortalTestContext
{
    [Theory]
    [InlineData(1, null, null)]
    [InlineData(2, null, "Warn")]
    [InlineData(3, null, "Good")]
    [InlineData(3, "Not applied.", "Warn")]
    public void Verdict_appears_once_a_node_reports_it_and_warns_unless_there_are_no_zones(int count, string? warning, string? tone)
    {
        Cluster.Update(_ => TestSnapshots.Of(3));
        var line = Render<ZonesLine>();
        Assert.Empty(line.FindAll("p"));

        var zones = TestPlans.WithZones(count) with { Warning = warning };
        Cluster.Update(cluster => cluster with { Members = cluster.Members! with { Zones = zones } });

        line.WaitForAssertion(() => Assert.Equal($"{zones.Summary} {warning}".Trim(), line.Find("p").TextContent.Trim()));
        Assert.Equal(tone, line.FindAll(".state-mark").SingleOrDefault()?.GetAttribute("data-tone"));
    }

    [Fact]
    public void Rebalance_that_changes_zones_without_copying_data_is_not_empty() =>
        Assert.False(PlanSummary.IsEmpty(TestPlans.WithNodes(3, moved: 0) with { ZoneChanges = 3 }));
}
