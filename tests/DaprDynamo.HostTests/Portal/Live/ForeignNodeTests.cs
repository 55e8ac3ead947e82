using System.Net;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Live;

/// <summary>Tests the portal when a known node address leads to a node of another cluster.</summary>
public sealed class ForeignNodeTests
{
    [Fact]
    public async Task Node_of_another_cluster_at_an_advertised_address_is_not_written_to_or_shown()
    {
        await using var foreign = await TestNode.StartAsync();
        await using var own = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:AdvertisedAddress"] = foreign.Address.ToString() });
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={own.Address}"]);
        var cluster = portal.Host.Services.GetRequiredService<LiveCluster>();
        NodeSnapshot? Member() => cluster.Current.Nodes.GetValueOrDefault("node-1");
        await Poll.UntilAsync(
            () => Member() is { Error: { } stats, EventsError: { } events }
                && stats.Contains("another cluster", StringComparison.Ordinal)
                && events.Contains("another cluster", StringComparison.Ordinal),
            () => $"{Member()}");

        using var write = await own.Http.PostAsJsonAsync(new Uri(portal.Address, "/v1/cart"), new { value = 1 });
        using var stray = await foreign.Http.GetAsync("/v1/cart");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.NotFound), (write.StatusCode, stray.StatusCode));
        Assert.Null(Member()!.Stats);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Portal_switches_to_a_cluster_that_was_recreated_at_its_configured_address()
    {
        await using var nodes = await TestCluster.StartAsync(1);
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={nodes[1].Address}"]);
        var cluster = portal.Host.Services.GetRequiredService<LiveCluster>();
        await portal.WaitUntilReadyAsync();
        var previous = cluster.Current.Members!.Formation;

        await nodes.StopAsync("node-1");
        await nodes.RestartAsync("node-1", withEmptyDisk: true);
        await Poll.UntilAsync(() => cluster.Current.ReachableNodes.Any(node => node.ClusterId != previous), () => portal.Output(20));

        using var write = await nodes.Http.PostAsJsonAsync(new Uri(portal.Address, "/v1/cart"), new { value = 1 });
        nodes.Http.DefaultRequestHeaders.Add(KeyApi.ClusterIdHeader, previous);
        using var misdirected = await nodes.Http.GetAsync(new Uri(portal.Address, "/v1/cart"));

        Assert.Equal((HttpStatusCode.Created, HttpStatusCode.MisdirectedRequest), (write.StatusCode, misdirected.StatusCode));
    }
}
