using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class ClusterIdCheckTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Theory]
    [InlineData("POST", "/v1/stray")]
    [InlineData("GET", "/v1/stray")]
    [InlineData("GET", "/v1")]
    [InlineData("POST", "/v1")]
    [InlineData("GET", "/nodes")]
    [InlineData("POST", "/admin/leave")]
    [InlineData("GET", "/telemetry/events")]
    public async Task Request_for_another_cluster_is_rejected_and_changes_nothing(string method, string path)
    {
        using var response = await SendAsync(new Uri(store.Address, path), method, "another");

        Assert.Equal(HttpStatusCode.MisdirectedRequest, response.StatusCode);
        Assert.Contains(ProblemTypes.WrongCluster, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.False((await store.Client().GetAsync<int>("stray")).Exists);
    }

    [Fact]
    public async Task Node_accepts_and_echoes_a_cluster_ID_header_that_matches_its_cluster()
    {
        using var admin = new DaprDynamoAdminClient(new SocketsHttpHandler(), timeout: TestTimeout.Max);
        var clusterId = (await admin.ReadMembersAsync(new NodeAddress("node-1", store.Address))).Formation!;

        using var response = await SendAsync(new Uri(store.Address, "/v1/own"), "POST", clusterId);

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal([clusterId], response.Headers.GetValues(KeyApi.ClusterIdHeader));
    }

    [Fact]
    public async Task Request_for_another_cluster_gets_421_without_revealing_the_cluster_ID()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "secret" });

        using var response = await SendAsync(new Uri(node.Address, "/v1/key"), "GET", "another");

        Assert.Equal(HttpStatusCode.MisdirectedRequest, response.StatusCode);
        Assert.DoesNotContain("node-1-", $"{response} {await response.Content.ReadAsStringAsync()}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_has_not_joined_a_cluster_returns_503_to_a_request_with_a_cluster_ID()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:Seeds:0"] = "http://127.0.0.1:1" });

        using var response = await SendAsync(new Uri(node.Address, "/admin/members"), "GET", "any");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.NotNull(response.Headers.RetryAfter);
    }

    [Fact]
    public async Task Admin_client_does_not_make_another_clusters_node_leave()
    {
        using var admin = new DaprDynamoAdminClient(new SocketsHttpHandler(), timeout: TestTimeout.Max);

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => admin.LeaveAsync(new NodeAddress("node-1", store.Address) { ClusterId = "another" }));

        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
        Assert.Contains("another cluster", failure.Message, StringComparison.Ordinal);
    }

    private static async Task<HttpResponseMessage> SendAsync(Uri address, string method, string clusterId)
    {
        using var http = TestHttp.Create();
        using var request = new HttpRequestMessage(new HttpMethod(method), address);
        request.Content = method == "POST" ? JsonContent.Create(new { value = 1 }) : null;
        request.Headers.Add(KeyApi.ClusterIdHeader, clusterId);
        return await http.SendAsync(request);
    }
}
