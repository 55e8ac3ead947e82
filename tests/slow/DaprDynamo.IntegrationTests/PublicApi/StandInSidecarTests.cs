using System.Net;
using System.Text.Json;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>
/// Checks the sidecar behaviour that other tests rely on. These tests must pass with both the fake sidecar and a real daprd.
/// </summary>
[Collection(SidecarApiCollection.Name)]
public sealed class StandInSidecarTests(SidecarApi api)
{
    [Fact]
    public async Task Sidecar_decodes_and_normalizes_the_path()
    {
        Needs.Consul();
        var key = $"cleaned-{Guid.NewGuid():n}";

        (await api.Api.SendAsync(HttpMethod.Post, $"/v1/{key}%2Fb//c/./x/..", """{"value":1}""")).ShouldBeJson(201);

        (await new KeyApi(api.Cluster.Http, api.Cluster.Nodes[2].Address).GetAsync($"{key}/b/c")).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Sidecar_returns_500_for_an_unknown_app_id()
    {
        Needs.Consul();

        var (status, error) = await InvokeAsync("nobody");

        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Equal("ERR_DIRECT_INVOKE", error.GetProperty("errorCode").GetString());
        Assert.Contains(
            "no healthy services found with AppID 'nobody'", error.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("text/event-stream", 500, "no response received from stream")]
    [InlineData(ChangeEventReader.Accept, 400, "'from'")]
    public async Task Sidecar_forwards_a_watch_error_only_if_the_Accept_header_allows_problem_JSON(
        string accept, int status, string message)
    {
        Needs.Consul();

        var response = await api.Api.SendAsync(HttpMethod.Get, "/v1?from=x", null, [("Accept", accept)]);

        Assert.Contains(message, response.ShouldBe(status).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sidecar_reports_its_app_id()
    {
        Needs.Consul();
        using var response = await api.Cluster.Http.GetAsync(new Uri(api.Cluster.Nodes[0].Sidecar!.HttpAddress, "/v1.0/metadata"));

        Assert.Equal("node-1", JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("id").GetString());
    }

    [Theory]
    [InlineData("nodes", HttpStatusCode.OK, true)]
    [InlineData("v1/nothing", HttpStatusCode.NotFound, false)]
    public async Task Success_response_is_chunked_but_error_response_has_a_Content_Length(string path, HttpStatusCode status, bool isChunked)
    {
        Needs.Consul();
        var address = new Uri(api.Cluster.Nodes[0].Sidecar!.HttpAddress, $"/v1.0/invoke/node-2/method/{path}");

        using var response = await api.Cluster.Http.GetAsync(address, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(status, response.StatusCode);
        Assert.Equal(isChunked, response.Headers.TransferEncodingChunked == true);
        Assert.Equal(isChunked, response.Content.Headers.ContentLength is null);
    }

    [Fact]
    public async Task Consul_lists_the_app_with_passing_checks()
    {
        Needs.Consul();
        var node = api.Cluster.Nodes[1];
        var seen = "";

        await Poll.UntilAsync(
            async () =>
            {
                seen = await api.Cluster.Sidecars!.Consul.HealthOfAsync(node.Id);
                var entry = Assert.Single(JsonElement.Parse(seen).EnumerateArray());
                Assert.Equal(node.PeerPort, entry.GetProperty("Service").GetProperty("Port").GetInt32());
                var checks = entry.GetProperty("Checks").EnumerateArray()
                    .ToDictionary(check => check.GetProperty("CheckID").GetString()!, check => check.GetProperty("Status").GetString());
                return checks[$"sidecar:{node.Id}:127.0.0.1"] == "passing" && checks[$"node:{node.Id}:127.0.0.1"] == "passing";
            },
            () => seen);
    }

    private async Task<(HttpStatusCode Status, JsonElement Error)> InvokeAsync(string appId)
    {
        using var response = await api.Cluster.Http.GetAsync(
            new Uri(api.Cluster.Nodes[0].Sidecar!.HttpAddress, $"/v1.0/invoke/{appId}/method/v1/x"));
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsStringAsync()));
    }
}
