using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// The client and the portal of 0.2.0 fail over when a current node rejects a watch, and can read another current node's stream.
/// </summary>
public sealed class ReleasedWatchTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(3);

        // Begin the shutdown of one node, so that it rejects watches but keeps serving all other requests.
        _cluster[1].Host.Lifetime.StopApplication();
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Released_client_fails_over_when_a_node_rejects_a_watch()
    {
        var program = new OldProgram("0.2.0", ClientBuild.Released);

        Assert.Equal("Created /Århus", await program.RunAsync("WatchWithDiscovery", _cluster[1].Address));
    }

    [Fact]
    [Trait("Check", "Release")]
    public async Task Browser_watch_opens_through_a_portal_of_release_0_2_0_when_a_node_rejects_it()
    {
        var assembly = await ReleasedBuilds.PortalAsync(Release.Of("0.2.0"));
        var nodes = _cluster.Nodes.Values.Select((node, index) => $"--Portal:Nodes:{index}={node.Address}");
        await using var portal = await PortalProcess.StartAsync(_cluster.Http, [.. nodes], environment: null, assembly);
        using var http = new HttpClient { BaseAddress = portal.Address, Timeout = TestTimeout.Max };

        using var stream = await WatchResponse.OpenAsync(http, WatchResponse.BrowserRequestHeaders);

        Assert.Equal("position", (await stream.NextAsync()).EventType);
    }
}
