using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>Checks that the portal fails over to the remaining nodes as soon as a node dies.</summary>
[Trait("Tier", "Release")]
public sealed class PortalFailoverTests(ITestOutputHelper output)
{
    private const int Keys = 60;

    [Fact]
    public async Task Portal_fails_over_when_a_node_dies()
    {
        await using var cluster = await StartAsync(nodes: 3);
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes);
        var api = new KeyApi(cluster.Http, portal.Address);
        try
        {
            var clocks = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var key in Enumerable.Range(0, Keys).Select(number => $"moves/on/{number}"))
            {
                clocks[key] = (await api.PostAsync(key, "1")).ShouldBeJson(201).Clock;
            }

            // The killed node is the primary replica of about a third of the keys.
            await cluster.Nodes[1].KillAsync();
            foreach (var (key, clock) in clocks)
            {
                (await api.GetAsync(key)).ShouldHaveValues("1");
                (await api.PutAsync(key, "2", clock)).ShouldBeJson(200);
                (await api.PostAsync(key + "/new", "3")).ShouldBeJson(201);
                (await api.GetAsync(key)).ShouldHaveValues("2");
                (await api.DeleteAsync(key)).ShouldBeJson(200);
            }

            await Task.WhenAll(cluster.Nodes[0].KillAsync(), cluster.Nodes[2].KillAsync());
            foreach (var response in new[] { await api.GetAsync("a"), await api.PostAsync("b", "1"), await api.DeleteAsync("a") })
            {
                // Expect 503 instead of 504 (unknown outcome): no node received the request, so the client may safely retry.
                response.ShouldBeProblem(503);
                Assert.Equal("urn:daprdynamo:problem:unreachable", response.Json.GetProperty("type").GetString());
                Assert.Equal("1", response.Headers["Retry-After"]);
            }
        }
        finally
        {
            output.WriteLine(cluster.Output(15) + portal.Output(40));
        }
    }

    [Fact]
    public async Task Portal_using_sidecars_forwards_unusual_keys_intact_and_fails_over()
    {
        Needs.Consul();
        await using var cluster = await StartAsync(nodes: 3, throughDapr: true);
        var sidecar = cluster.Nodes[0].Sidecar!.HttpAddress.GetLeftPart(UriPartial.Authority);
        await using var portal = await PortalProcess.StartAsync(
            cluster.Http,
            ["--Portal:Transport=Dapr", "--Portal:Nodes:0=node-1"],
            new Dictionary<string, string>(StringComparer.Ordinal) { ["DAPR_HTTP_ENDPOINT"] = sidecar });
        var api = new KeyApi(cluster.Http, portal.Address);
        try
        {
            foreach (var key in new[] { "plain", "..", "//", "a/../b", "a%2Fb", "ä?#" })
            {
                (await api.PostAsync(key, "1", "?quorum=3")).ShouldBeJson(201);
                (await api.GetAsync(key, "?quorum=3")).ShouldHaveValues("1");
                (await new KeyApi(cluster.Http, cluster.Nodes[2].Address).GetAsync(key)).ShouldHaveValues("1");
            }

            (await api.SendAsync(HttpMethod.Get, "/v1/%zz")).ShouldBeProblem(400);
            (await api.SendAsync(HttpMethod.Get, "/v1/")).ShouldBeProblem(400);
            (await api.GetAsync("plain", "?encoding=rot13")).ShouldBeProblem(400);

            await cluster.Nodes[1].KillAsync();
            for (var number = 0; number < Keys / 4; number++)
            {
                (await api.GetAsync($"never written {number}")).ShouldBeProblem(404);
            }

            await WaitUntilFailureIsDetectedAsync(cluster);
            for (var number = 0; number < Keys / 4; number++)
            {
                (await api.PostAsync($"written {number}", "1")).ShouldBeJson(201);
            }
        }
        finally
        {
            output.WriteLine(cluster.Output(15) + portal.Output(40));
        }
    }

    private static Task<NodeCluster> StartAsync(int nodes, bool throughDapr = false) => NodeCluster.StartAsync(new NodeClusterOptions
    {
        Nodes = nodes,
        Storage = "memory",
        ThroughDapr = throughDapr,
    });

    /// <summary>
    /// Waits until node-1 no longer considers the killed node up. Before that, a write may be forwarded to the dead node's sidecar, whose
    /// error does not reveal whether the write arrived.
    /// </summary>
    private static Task WaitUntilFailureIsDetectedAsync(NodeCluster cluster) => Poll.ForValueAsync(
        async () =>
        {
            var response = await cluster.Nodes[0].GetAsync<MembersResponse>("/admin/members");
            return response.Members.Single(member => member.NodeId == "node-2").Health;
        },
        health => health != MemberHealth.Up,
        "The killed node is still considered up.");
}
