using Bunit;
using DaprDynamo.Portal.Components.Layout;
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
    public void Error_in_one_page_is_cleared_when_the_next_page_renders()
    {
        var layout = Render<MainLayout>(
            parameters => parameters.Add(it => it.Body, _ => throw new InvalidOperationException("The page's own fault.")));
        Assert.Equal("Something went wrong", layout.Find("main h1").TextContent);
        layout.Render(parameters => parameters.Add(it => it.Body, builder => builder.AddMarkupContent(0, "<h1>Keys</h1>")));
        Assert.Equal("Keys", layout.Find("main h1").TextContent);
    }
}
