using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

[Trait("Tier", "CI")]
public sealed class UnknownTimeResponseTests
{
    private static readonly Dictionary<string, string?> Settings = new()
    {
        ["Dynamo:Storage"] = "Sqlite",
        ["Dynamo:Partitions"] = "16",
        ["Dynamo:ReadQuorum"] = "1",
        ["Dynamo:WriteQuorum"] = "1",
    };

    [Fact]
    public async Task Node_without_the_cluster_time_returns_503_only_for_values_with_a_TTL()
    {
        await using var cluster = await TestCluster.StartAsync(2, Settings);
        await UntilAsync(cluster[1], "POST /v1/sessions/1?ttl=3600&quorum=2", HttpStatusCode.Created);
        await UntilAsync(cluster[1], "POST /v1/users/1?quorum=2", HttpStatusCode.Created);
        await cluster.StopAsync("node-1");
        await cluster.StopAsync("node-2");
        var node = await cluster.RestartAsync("node-1");

        await UntilAsync(node, "GET /healthz/ready", HttpStatusCode.OK);
        await UntilAsync(node, "GET /v1/users/1", HttpStatusCode.OK);
        await UntilAsync(node, "GET /v1?prefix=users/", HttpStatusCode.OK);
        string[] rejected =
        [
            "GET /v1/sessions/1", "GET /v1/sessions/1?wait=1", "GET /v1/sessions/1?ttl=/seconds", "POST /v1/sessions/1",
            "DELETE /v1/sessions/1", "POST /v1/sessions/2?ttl=60", "GET /v1?prefix=sessions/", "GET /v1?prefix=sessions/&values=true",
            "DELETE /v1?prefix=sessions/", "DELETE /v1?prefix=sessions/&dryRun=true", "GET /admin/keys?prefix=sessions/",
        ];
        foreach (var request in rejected)
        {
            using var response = await SendAsync(node, request);
            Assert.Equal((request, HttpStatusCode.ServiceUnavailable), (request, response.StatusCode));
            Assert.NotNull(response.Headers.RetryAfter);
            AssertTimeUnknown(await response.Content.ReadFromJsonAsync<JsonElement>());
        }

        var operations = new[] { new { get = "sessions/1" }, new { get = "users/1" } };
        using var batch = await node.Http.PostAsJsonAsync("/v1", new { operations });
        var results = (await batch.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("results");
        Assert.Equal([503, 200], results.EnumerateArray().Select(static result => result.GetProperty("status").GetInt32()));
        AssertTimeUnknown(results[0]);

        await cluster.RestartAsync("node-2");
        await UntilAsync(node, "GET /v1/sessions/1", HttpStatusCode.OK);
    }

    private static void AssertTimeUnknown(JsonElement problem)
    {
        Assert.Equal(ProblemTypes.NotServing, problem.GetProperty("type").GetString());
        Assert.Contains("does not know the cluster time", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    private static Task UntilAsync(TestNode node, string request, HttpStatusCode expected) => Poll.UntilAsync(
        async () =>
        {
            using var response = await SendAsync(node, request);
            return response.StatusCode == expected;
        },
        () => $"{request} does not return {expected}.\n{node.Output(30)}");

    private static async Task<HttpResponseMessage> SendAsync(TestNode node, string methodAndPath)
    {
        var parts = methodAndPath.Split(' ');
        using var request = new HttpRequestMessage(HttpMethod.Parse(parts[0]), parts[1]);
        request.Content = request.Method == HttpMethod.Post ? JsonContent.Create(new { value = new { seconds = 60 } }) : null;
        return await node.Http.SendAsync(request);
    }
}
