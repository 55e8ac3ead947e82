using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests the relay between nodes without sidecars. <c>DaprFirstDayTests</c> covers it with them.</summary>
public sealed class RelayTests
{
    private const string Token = "the-token-of-this-test-cluster";

    [Fact]
    public async Task Member_relays_admin_requests_to_the_named_node_and_nothing_else()
    {
        await using var first = await TestNode.StartAsync(SettingsOf("node-1"));
        await first.WaitUntilReadyAsync();
        var settings = SettingsOf("node-2");
        settings["Dynamo:Seeds:0"] = $"node-1={first.Address}";
        Uri address;
        await using (var second = await TestNode.StartAsync(settings))
        {
            address = second.Address;
            await second.WaitUntilReadyAsync();
            await AssertAsync(HttpMethod.Get, "node-2/admin/stats", HttpStatusCode.Unauthorized, "type", ProblemTypes.Unauthorized);
            first.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);

            await AssertAsync(HttpMethod.Get, "node-2/admin/ok-to-stop?check=stop", HttpStatusCode.OK, "nodeId", "node-2");
            await AssertAsync(HttpMethod.Get, "node-2/admin/stats?typo=1", HttpStatusCode.BadRequest, "type", ProblemTypes.BadRequest);
            await AssertAsync(HttpMethod.Post, "node-2/admin/leave/cancel", HttpStatusCode.Conflict, "type", ProblemTypes.Conflict);
            await AssertAsync(HttpMethod.Get, "node-9/admin/stats", HttpStatusCode.NotFound, "type", ProblemTypes.NotFound);
            foreach (var path in new[] { "node-2/admin/relay/node-1/admin/stats", "node-2/admin/%252E%252E/nodes", "node-2/nodes" })
            {
                await AssertAsync(HttpMethod.Get, path, HttpStatusCode.NotFound, "type", ProblemTypes.NoSuchPath);
            }
        }

        await AssertAsync(HttpMethod.Post, "node-2/admin/leave", HttpStatusCode.ServiceUnavailable, "type", ProblemTypes.Unreachable);

        settings["Dynamo:NodeId"] = "node-3";
        await using var successor = await TestNode.StartAsync(TestNode.Describe(settings, configure: null) with { Address = $"{address}" });
        await Poll.UntilAsync(
            async () => (await first.Http.GetStringAsync(new Uri("/admin/members", UriKind.Relative))).Contains("node-3"),
            () => "node-3 has not announced itself.");
        await AssertAsync(HttpMethod.Get, "node-2/admin/tokens", HttpStatusCode.Conflict, "type", ProblemTypes.Conflict);

        async Task AssertAsync(HttpMethod method, string path, HttpStatusCode status, string property, string value)
        {
            using var request = new HttpRequestMessage(method, $"/admin/relay/{path}");
            using var response = await first.Http.SendAsync(request);
            var body = await response.Content.ReadFromJsonAsync<JsonElement>();
            Assert.Equal((path, status, value), (path, response.StatusCode, body.GetProperty(property).GetString()));
        }
    }

    private static Dictionary<string, string?> SettingsOf(string nodeId) =>
        new(StringComparer.Ordinal) { ["Dynamo:NodeId"] = nodeId, ["Dynamo:ClusterToken"] = Token };
}
