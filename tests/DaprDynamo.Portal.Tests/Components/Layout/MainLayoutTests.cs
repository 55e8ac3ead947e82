using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class MainLayoutTests : PortalTestContext
{
    [Theory]
    [InlineData("daprdynamo", 0)]
    [InlineData("orders", 1)]
    public void Cluster_name_is_shown_unless_it_repeats_the_name_of_the_product(string name, int count)
    {
        Cluster.Update(cluster => cluster with { Ring = cluster.Ring! with { ClusterName = name } });
        Assert.Equal(count, Render<ClusterName>().FindAll(".cluster-name").Count);
    }

    [Fact]
    public void Header_and_banner_agree_in_every_render()
    {
        var healthy = Cluster.Current;
        var layout = Render<MainLayout>(parameters => parameters.Add<OverviewPage>(it => it.Body));
        HashSet<(bool, bool)> seen = [];
        layout.OnMarkupUpdated += (_, _) => seen.Add(ReadAlarms());

        Cluster.Update(_ => healthy.WithDead("node-3").WithProblems());
        layout.WaitForState(() => ReadAlarms() == (true, true));
        Cluster.Update(_ => healthy);
        layout.WaitForState(() => ReadAlarms() == (false, false));

        layout.WaitForAssertion(() => Assert.Equal([(false, false), (true, true)], seen.Order()));

        (bool Header, bool Banner) ReadAlarms() => (
            layout.Markup.Contains("Cluster health: Degraded", StringComparison.Ordinal),
            layout.Markup.Contains("statement reason", StringComparison.Ordinal));
    }

    [Fact]
    public void Error_in_one_page_is_cleared_when_the_next_page_renders()
    {
        var layout = Render<MainLayout>(
            parameters => parameters.Add(it => it.Body, _ => throw new InvalidOperationException("The page's own fault.")));
        Assert.Equal("Something went wrong", layout.Find("main h1").TextContent);
        layout.Render(parameters => parameters.Add(it => it.Body, builder => builder.AddMarkupContent(0, "<h1>Keys</h1>")));
        Assert.Equal("Keys", layout.Find("main h1").TextContent);
    }
}
