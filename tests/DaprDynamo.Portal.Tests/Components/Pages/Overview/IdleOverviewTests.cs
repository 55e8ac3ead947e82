using Bunit;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class IdleOverviewTests() : PortalTestContext(services => services.AddSingleton<TimeProvider>(new FakeTimeProvider()))
{
    [Fact]
    public Task Overview_renders_nothing_while_the_cluster_is_idle() => AssertIdleAsync<OverviewPage>();

    [Fact]
    public Task Health_chip_renders_nothing_while_the_cluster_is_idle() => AssertIdleAsync<HealthChip>();

    [Fact]
    public Task Stale_notice_renders_nothing_while_the_cluster_stays_unreachable()
    {
        Cluster.Update(cluster => cluster with { Error = "node-1 cannot be reached.", ErrorSince = TestRequests.Start });
        return AssertIdleAsync<StaleNotice>();
    }

    private async Task AssertIdleAsync<T>()
        where T : IComponent
    {
        Cluster.Update(cluster => cluster.WithVerdicts());
        Render<MudPopoverProvider>();
        var component = Render<T>();
        await component.InvokeAsync(() => { });
        var renderCount = component.RenderCount;
        for (var second = 0; second < 30; second++)
        {
            ((FakeTimeProvider)Services.GetRequiredService<TimeProvider>()).Advance(TimeSpan.FromSeconds(1));
            Publisher.Publish();
            await component.InvokeAsync(() => { });
        }

        Assert.Equal(renderCount, component.RenderCount);
    }
}
