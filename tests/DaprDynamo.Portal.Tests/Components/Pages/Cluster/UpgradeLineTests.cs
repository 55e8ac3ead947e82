using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class UpgradeLineTests : PortalTestContext
{
    [Fact]
    public void State_of_the_upgrade_appears_once_a_node_reports_it()
    {
        Cluster.Update(_ => TestSnapshots.Of(3));
        var line = Render<UpgradeLine>();
        Assert.Empty(line.FindAll("p"));

        var upgrade = new UpgradeResponse { PreviousRelease = "0.4.0", CanRollBack = true, Summary = "<held>" };
        Cluster.Update(cluster => cluster with { Members = cluster.Members! with { Upgrade = upgrade } });

        line.WaitForAssertion(() => Assert.Equal("<held>", line.Find("p").TextContent));
    }
}
