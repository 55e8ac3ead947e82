using System.Net;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.IntegrationTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// Runs three nodes with sidecars and Consul discovery, freezes a node, and kills a node, a sidecar and Consul in turn. Each node listens
/// on an address that only its own sidecar knows and rejects peers that bypass the sidecar, so the test can pass only if all replication
/// goes through Dapr.
/// </summary>
[Trait("Tier", "Release")]
public sealed class SidecarFailureTests(ITestOutputHelper output)
{
    private const int KeyCount = 60;

    /// <summary>The number of writes that must be acknowledged in each phase.</summary>
    private const int WritesPerPhase = 40;
    private const string RejectionMessage = "APP_API_TOKEN is missing, or differs";

    private volatile bool _isConsulDead;

    [Fact]
    public async Task Acknowledged_writes_survive_failures_of_node_sidecar_and_Consul()
    {
        Needs.Consul();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions
        {
            ThroughDapr = true,
            HidesNodesBehindSidecars = true,
            ApiTokenVariables = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["APP_API_TOKEN"] = "shown by sidecars",
                ["DAPR_API_TOKEN"] = "shown to sidecars",
            },
            UsesProductTimeouts = true,
            MoreArguments =
                [NodeClusterOptions.LongRequestTimeout, "--Dynamo:ClusterToken=shared by the nodes", "--Dynamo:AllowAnonymous=true"],
            AdminToken = "shared by the nodes",
        });
        var load = new SteadyLoad(
            node => _isConsulDead ? new KeyApi(cluster.Http, node.Address) : SidecarApi.ThroughSidecar(cluster, node, node),
            [.. Enumerable.Range(0, KeyCount).Select(number => $"key/{number}")],
            writers: 4,
            readers: 4);
        try
        {
            load.BeginPhase("load", [.. cluster.Nodes]);
            await load.CreateKeysAsync();
            Assert.Empty(await load.FindLostWritesAsync());

            using var stop = new CancellationTokenSource();
            var work = load.RunAsync(stop.Token);
            await WithoutNodeAsync(cluster, load);
            await WithFrozenNodeAsync(cluster, load);
            await WithoutSidecarAsync(cluster, load);
            await WithoutConsulAsync(cluster, load);
            await stop.CancelAsync();
            await work;
            output.WriteLine(load.Report());

            Assert.Empty(await load.FindLostWritesAsync());
            await AssertNoPeerBypassedSidecarsAsync(cluster);
        }
        finally
        {
            output.WriteLine(cluster.Output(linesOfEach: 30));
        }
    }

    [Fact]
    public async Task Node_rejects_requests_without_its_sidecar_and_restores_a_lost_registration()
    {
        Needs.Consul();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { ThroughDapr = true, UsesProductTimeouts = true });
        var rebooted = cluster.Nodes[2];

        await rebooted.Sidecar!.KillAsync();
        await WaitForWriteAsync(cluster, rebooted.Address, HttpStatusCode.ServiceUnavailable);
        await AssertStatusAsync("/v1/key", HttpStatusCode.ServiceUnavailable);
        await AssertStatusAsync("/v1?prefix=key", HttpStatusCode.ServiceUnavailable);
        await AssertStatusAsync("/v1/key?quorum=1", HttpStatusCode.NotFound);

        // One sidecar starts before the agent, and its node knows it only from the data directory. The agent forgets the other two.
        await rebooted.KillAsync();
        await cluster.Sidecars!.Consul.KillAsync();
        rebooted.Sidecar.Start();
        await Poll.UntilAsync(
            () => rebooted.Sidecar.Output(200).Contains("refused", StringComparison.Ordinal), () => rebooted.Sidecar.Output(30));
        await using var consul = cluster.Sidecars.Consul.CreateEmptyReplacement();
        await consul.StartAsync();
        await rebooted.RestartAsync();

        foreach (var node in cluster.Nodes)
        {
            var byAppId = new Uri(cluster.Nodes[0].Sidecar!.HttpAddress, $"/v1.0/invoke/{node.Sidecar!.AppId}/method/");
            await WaitForWriteAsync(cluster, byAppId, HttpStatusCode.Created);
        }

        async Task AssertStatusAsync(string path, HttpStatusCode expected)
        {
            using var response = await cluster.Http.GetAsync(new Uri(rebooted.Address, path));
            Assert.Equal(expected, response.StatusCode);
        }
    }

    private static Task WaitForWriteAsync(NodeCluster cluster, Uri address, HttpStatusCode expected) => Poll.UntilAsync(
        async () =>
        {
            using var response = await cluster.Http.PostAsJsonAsync(new Uri(address, $"v1/{Guid.NewGuid():N}"), new { value = 1 });
            return response.StatusCode == expected;
        },
        () => $"No write to {address} got {expected}.\n{cluster.Output(linesOfEach: 30)}");

    /// <summary>
    /// Asserts that no node has logged a connection that bypassed its sidecar, then checks that such a connection would be logged.
    /// </summary>
    private static async Task AssertNoPeerBypassedSidecarsAsync(NodeCluster cluster)
    {
        Assert.DoesNotContain(cluster.Nodes, node => node.OutputContains(RejectionMessage));

        using var dialled = await cluster.Http.PostAsync(
            new Uri(cluster.Nodes[0].Address, "/daprdynamo.peer.v1.PeerLinks/Open"), content: null);

        Assert.Equal(HttpStatusCode.Unauthorized, dialled.StatusCode);
        await Poll.UntilAsync(() => cluster.Nodes[0].OutputContains(RejectionMessage), () => cluster.Nodes[0].Output(20));
    }

    private static async Task WithoutNodeAsync(NodeCluster cluster, SteadyLoad load)
    {
        var dead = cluster.Nodes[1];
        load.BeginPhase("a node is dead", [.. cluster.Nodes.Where(node => node != dead)]);
        await dead.KillAsync();
        await load.WaitForWritesAsync(WritesPerPhase);
        await dead.RestartAsync();
        load.BeginPhase("the node is back", [.. cluster.Nodes]);
        await load.WaitForWritesAsync(WritesPerPhase);
    }

    private static async Task WithFrozenNodeAsync(NodeCluster cluster, SteadyLoad load)
    {
        // Freeze a node's process. Unlike a killed node, it keeps its connections open, and its sidecar still accepts messages for it.
        var frozen = cluster.Nodes[0];
        load.BeginPhase("a node is frozen", [.. cluster.Nodes.Where(node => node != frozen)]);
        frozen.Freeze();
        await load.WaitForWritesAsync(WritesPerPhase);
        frozen.Thaw();
        load.BeginPhase("the node continues", [.. cluster.Nodes]);
        await load.WaitForWritesAsync(WritesPerPhase);
    }

    private static async Task WithoutSidecarAsync(NodeCluster cluster, SteadyLoad load)
    {
        var alone = cluster.Nodes[2];
        load.BeginPhase("a sidecar is dead", [.. cluster.Nodes.Where(node => node != alone)]);
        await alone.Sidecar!.KillAsync();
        await load.WaitForWritesAsync(WritesPerPhase);
        alone.Sidecar.Start();
        load.BeginPhase("the sidecar is back", [.. cluster.Nodes.Where(node => node != alone)]);
        await load.WaitForWritesAsync(WritesPerPhase);
    }

    private async Task WithoutConsulAsync(NodeCluster cluster, SteadyLoad load)
    {
        // Without Consul, a sidecar cannot resolve any app ID, not even its own. The links between nodes are already open, so clients that
        // call a node directly are unaffected.
        load.BeginPhase("Consul is dead", [.. cluster.Nodes]);
        _isConsulDead = true;
        await cluster.Sidecars!.Consul.KillAsync();
        await load.WaitForWritesAsync(WritesPerPhase);
        var refused = await SidecarApi.ThroughSidecar(cluster, cluster.Nodes[0], cluster.Nodes[0]).GetAsync("key/0");
        Assert.Equal(500, refused.Status);
        load.BeginPhase("Consul is back", [.. cluster.Nodes]);
        await cluster.Sidecars.Consul.StartAsync();
        _isConsulDead = false;
        await load.WaitForWritesAsync(WritesPerPhase);
    }
}
