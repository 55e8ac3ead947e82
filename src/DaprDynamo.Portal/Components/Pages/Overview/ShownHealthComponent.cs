using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>Selects the health at the time that the overview displays, so that its banner and its table of nodes agree.</summary>
public abstract class ShownHealthComponent : ComponentBase
{
    /// <summary>The past snapshot to display; null for the live health.</summary>
    [Parameter]
    public PortalSnapshot? Past { get; set; }

    protected ClusterHealth? Health => Past is null ? Live : Past.Health;

    protected DataSafety Safety => Health?.Safety ?? DataSafety.Checking;

    [CascadingParameter]
    private ClusterHealth? Live { get; set; }
}
