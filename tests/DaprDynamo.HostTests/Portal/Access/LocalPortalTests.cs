using DaprDynamo.LocalCluster.Portal;
using DaprDynamo.Portal;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

public sealed class LocalPortalTests
{
    [Fact]
    public async Task Local_portal_ignores_configured_Kestrel_endpoints()
    {
        using var folder = new TempFolder();
        await using var host = PortalHost.Build(
            [
                $"--Portal:DataDirectory={folder.Path}",
                "--Portal:Nodes:0=http://127.0.0.1:9",
                "--urls", "http://127.0.0.1:0",
                "--Kestrel:Endpoints:Other:Url=http://0.0.0.0:0",
            ],
            configureDefaults: defaults => defaults.LogSink = new CapturedLog(),
            configureServices: services => LocalPortal.IgnoreKestrelConfiguration(services));
        await host.StartAsync();
        Assert.StartsWith("http://127.0.0.1:", Assert.Single(host.Urls), StringComparison.Ordinal);
        await host.StopAsync();
    }
}
