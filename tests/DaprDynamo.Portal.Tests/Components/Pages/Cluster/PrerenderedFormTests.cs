using Bunit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Pages.Overview;
using Microsoft.AspNetCore.Components;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class PrerenderedFormTests : ClusterPageTestContext
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Forms_can_be_submitted_only_once_the_page_is_interactive(bool isInteractive)
    {
        SetRendererInfo(new RendererInfo("Server", isInteractive));
        var leave = new RingChange(RingChangeKind.Leave, "node-3");

        IRenderedComponent<IComponent>[] forms =
        [
            Render<KeyLocator>(),
            Render<ChangeNodePicker>(with => with.Add(picker => picker.Change, leave).Add(picker => picker.Cluster, Cluster.Current)),
            Render<ChangeConfirmation>(with => with.Add(confirmation => confirmation.Change, leave)),
        ];

        Assert.All(forms, form => Assert.Equal(!isInteractive, form.Find("button[type=submit]").HasAttribute("disabled")));
    }
}
