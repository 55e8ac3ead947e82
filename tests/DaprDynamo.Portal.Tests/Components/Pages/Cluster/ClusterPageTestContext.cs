using DaprDynamo.Portal.Components.Pages.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

/// <summary>Extends the component test context with the services that start ring changes and track them to completion.</summary>
public abstract class ClusterPageTestContext : PortalTestContext
{
    protected ClusterPageTestContext()
        : base(static services => services.AddSingleton<RingChangeTracker>().AddSingleton<RingChangeStarter>())
    {
        Nodes.Respond = static request => Task.FromResult(request.Method == HttpMethod.Get
            ? FakeNodes.Json(TestPlans.WithNodes(3))
            : FakeNodes.Json(new Contracts.Admin.ChangeResponse("Begun. See /admin/members for how far it is.")));
    }

    private protected RingChangeTracker Tracker => Services.GetRequiredService<RingChangeTracker>();
}
