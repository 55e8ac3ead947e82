using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Layout;

public sealed class SearchBoxTests : PortalTestContext
{
    [Fact]
    public async Task Selection_survives_a_live_update_but_not_a_new_text()
    {
        var box = Render<SearchBox>();
        await box.Find("input").InputAsync(new ChangeEventArgs { Value = "node-" });
        await box.Find("input").KeyDownAsync(new KeyboardEventArgs { Key = "ArrowDown" });

        Cluster.Update(_ => TestSnapshots.Of(4));
        box.WaitForElement("[href='cluster/node-4']");

        Assert.Equal("cluster/node-2", box.Find("[aria-selected=true]").GetAttribute("href"));
        await box.Find("input").InputAsync(new ChangeEventArgs { Value = "node" });
        Assert.Equal("search-result-0", box.Find("[aria-selected=true]").Id);
    }
}
