using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Pages.Restart;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Restarts;
using DaprDynamo.Portal.Tests.Live;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Restart;

/// <summary>Checks that an idle cluster's statistics do not change the state that decides whether these components render.</summary>
public sealed class IdleRenderTests() : PortalTestContext(static services =>
    services.AddSingleton<RestartGuide>().AddSingleton<RingChangeTracker>().AddSingleton<RingChangeStarter>())
{
    [Fact]
    public void Idle_cluster_renders_neither_restart_page_nor_change_panel_nor_audit_log()
    {
        ReportUptime(seconds: 1);
        var page = Render<RestartPageProbe>().Instance;
        var panel = Render<ChangePanelProbe>(parameters => parameters.Add(it => it.Change, new RingChange(RingChangeKind.Join))).Instance;
        var list = Render<AuditListProbe>().Instance;
        object?[] ReadStates() => [page.Read(Publisher.Current), panel.Read(Publisher.Current), list.Read(Publisher.Current)];
        var before = ReadStates();

        ReportUptime(seconds: 3);

        Assert.Equal(before, ReadStates());
    }

    private void ReportUptime(double seconds) => Cluster.Update(
        cluster => cluster.With("node-1", node => node with { Stats = TestStats.Of(seconds) }),
        (before, after) => !after.Nodes["node-1"].RendersSameAs(before.Nodes["node-1"]));

    private sealed class RestartPageProbe : RestartPage
    {
        internal object? Read(PortalSnapshot snapshot) => SelectState(snapshot);
    }

    private sealed class ChangePanelProbe : ChangePanel
    {
        internal object? Read(PortalSnapshot snapshot) => SelectState(snapshot);
    }

    private sealed class AuditListProbe : AuditList
    {
        internal object? Read(PortalSnapshot snapshot) => SelectState(snapshot);
    }
}
