using System.Text.Json;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests discovery through a real Consul agent, by nodes that have no sidecars.</summary>
[Trait("Tier", "Release")]
public sealed class ConsulDiscoveryTests
{
    [Fact]
    public async Task Nodes_discover_each_other_and_survive_a_Consul_outage()
    {
        Needs.Consul();
        using var folder = new TempFolder();
        await using var consul = new ConsulProcess(folder.Path);
        await consul.StartAsync();
        await using var cluster = await StartAsync(consul);

        await Poll.UntilAsync(
            async () => (await Task.WhenAll(cluster.Nodes.Select(node => ChecksOfAsync(consul, node.Id))))
                .All(checks => checks.Count > 0 && checks.TrueForAll(status => status == "passing")),
            () => cluster.Output(40));
        Assert.Equal(0, await cluster.Node("node-2").StopAsync());
        Assert.DoesNotContain("node-2", await consul.CatalogAsync(), StringComparison.Ordinal);
        Assert.Contains("node-3", await consul.CatalogAsync(), StringComparison.Ordinal);

        // A node that has joined the cluster no longer needs Consul, even to restart.
        await consul.KillAsync();
        await cluster.Node("node-2").RestartAsync();
        (await new KeyApi(cluster.Http, cluster.Nodes[0].Address).PostAsync("key", "1", "?quorum=3")).ShouldBeJson(201);
        (await new KeyApi(cluster.Http, cluster.Nodes[1].Address).GetAsync("key", "?quorum=3")).ShouldHaveValues("1");

        await using var fresh = consul.CreateEmptyReplacement();
        await fresh.StartAsync();
        await Poll.UntilAsync(
            async () =>
            {
                var catalog = await fresh.CatalogAsync();
                return cluster.Nodes.All(node => catalog.Contains(node.Id, StringComparison.Ordinal));
            },
            () => cluster.Output(40));
    }

    private static Task<NodeCluster> StartAsync(ConsulProcess consul) => NodeCluster.StartAsync(new() { Consul = consul });

    private static async Task<List<string?>> ChecksOfAsync(ConsulProcess consul, string service)
    {
        using var health = JsonDocument.Parse(await consul.HealthOfAsync(service));
        return
        [
            .. health.RootElement.EnumerateArray()
                .SelectMany(entry => entry.GetProperty("Checks").EnumerateArray())
                .Select(check => check.GetProperty("Status").GetString()),
        ];
    }
}
