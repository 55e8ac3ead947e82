using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class SearchBoxTests : PortalTestContext
{
    [Fact]
    public async Task Selection_survives_a_live_update_but_not_a_new_text()
    {
        var box = Render<SearchBox>();
        await box.InputAsync("input", "node-");
        await box.KeyDownAsync("input", "ArrowDown");

        Cluster.Update(_ => TestSnapshots.Of(4));
        box.WaitForElement("[href='cluster/node-4']");

        Assert.Equal("cluster/node-2", box.Find("[aria-selected=true]").GetAttribute("href"));
        await box.InputAsync("input", "node");
        Assert.Equal("search-result-0", box.Find("[aria-selected=true]").Id);
    }
}
