using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>
/// The public API as served by the portal, in front of a cluster that all contract tests share. The portal is configured with only one
/// node, so it must discover the others.
/// </summary>
public sealed class PortalApi : IApiUnderTest, IAsyncLifetime
{
    private TestCluster? _cluster;
    private TestPortal? _portal;

    /// <inheritdoc/>
    public KeyApi Api => new(Cluster.Http, Portal.Address);

    public TestCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    public TestPortal Portal => _portal ?? throw new InvalidOperationException("The portal is not started.");

    /// <inheritdoc/>
    public string Output() => Cluster.Output(linesOfEach: 15) + _portal?.Output(15);

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(5);
        _portal = await TestPortal.StartAsync([$"--Portal:Nodes:0=node-1={_cluster[1].Address}"]);
        await _portal.WaitUntilReadyAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_portal is not null)
        {
            await _portal.DisposeAsync();
        }

        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}

/// <summary>Shares one portal and its cluster among all contract tests that run against the portal.</summary>
[CollectionDefinition(Name)]
public sealed class PortalApiCollection : ICollectionFixture<PortalApi>
{
    public const string Name = "The API of the portal";
}
