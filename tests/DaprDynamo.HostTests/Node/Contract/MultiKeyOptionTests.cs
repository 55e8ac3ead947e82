using System.Text.Json.Nodes;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Checks the effect of single-key options in the query of a batch, a list and a delete by prefix.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class MultiKeyOptionTests(ContractNodes nodes)
{
    private readonly string _prefix = ContractNodes.NewPrefix();

    [Theory]
    [InlineData("quorum=1", "404 201 404 404")]
    [InlineData("quorum=2", "504 504 504 404")]
    [InlineData("consistency=strong", "503 201 404 503")]
    public async Task Batch_query_sets_the_consistency_of_operations_that_do_not_set_their_own(string query, string statuses)
    {
        var results = await SendBatchAsync(
            nodes.Degraded, query, """{"get":"~a"},{"create":"~b","value":1},{"delete":"~c"},{"get":"~d","quorum":1}""");

        Assert.Equal(statuses, StatusesOf(results));
    }

    [Fact]
    public async Task Batch_ttl_applies_to_written_values_without_their_own()
    {
        await SendBatchAsync(nodes.Healthy, "", """{"create":"~c","value":1}""");

        var results = await SendBatchAsync(
            nodes.Healthy, "ttl=1000", """{"create":"~a","value":1},{"create":"~b","value":1,"ttl":9000},{"delete":"~c"}""");

        Assert.Equal("201 201 200", StatusesOf(results));
        var stored = await SendBatchAsync(nodes.Healthy, "", """{"get":"~a"},{"get":"~b"}""");
        Assert.InRange((int)stored[0]!["expiresIn"]!, 1, 1000);
        Assert.InRange((int)stored[1]!["expiresIn"]!, 1001, 9000);
    }

    [Fact]
    public async Task Batch_overwrite_applies_only_to_puts_that_do_not_decline_it()
    {
        var results = await SendBatchAsync(
            nodes.Degraded,
            "overwrite=true",
            """{"put":"~a","value":1},{"put":"~b","value":1,"overwrite":false},{"create":"~c","value":1},{"delete":"~d"}""");

        // The overwrite lacks a majority, and the other put lacks a clock.
        Assert.Equal("503 400 201 404", StatusesOf(results));
    }

    [Fact]
    public async Task Batch_overwrite_does_not_discard_the_clock_of_a_put()
    {
        var created = await SendBatchAsync(nodes.Healthy, "", """{"create":"~a","value":1}""");
        var clock = (string?)created[0]!["clock"];
        await SendBatchAsync(nodes.Healthy, "", $$"""{"put":"~a","value":2,"clock":"{{clock}}"}""");

        await SendBatchAsync(nodes.Healthy, "overwrite=true", $$"""{"put":"~a","value":3,"clock":"{{clock}}"}""");

        var stored = await SendBatchAsync(nodes.Healthy, "", """{"get":"~a"}""");
        Assert.Equal([2, 3], stored[0]!["value"]!.AsArray().Select(value => (int)value!).Order());
    }

    [Theory]
    [InlineData("ttl=1000")]
    [InlineData("ttl=keep")]
    public async Task Batch_ttl_fails_no_operation_that_it_does_not_apply_to(string query) =>
        Assert.Equal("201 404", StatusesOf(await SendBatchAsync(nodes.Healthy, query, """{"create":"~a","value":7},{"get":"~b"}""")));

    [Theory]
    [InlineData("quorum=99999999999")]
    [InlineData("consistency=strong")]
    public async Task Option_that_is_added_to_batches_and_lists_works_on_a_healthy_cluster(string query)
    {
        var results = await SendBatchAsync(nodes.Healthy, query, """{"create":"~a","value":7},{"get":"~b"}""");
        var keys = await nodes.Healthy.CallAsync($"GET /v1?prefix={_prefix}&{query}");
        var entries = await nodes.Healthy.CallAsync($"GET /v1?prefix={_prefix}&values=true&{query}");

        Assert.Equal("201 404", StatusesOf(results));
        Assert.Equal(_prefix + "a", (string?)Assert.Single(keys.Json["keys"]!.AsArray()));
        Assert.Contains("\"value\":[7]", entries.Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Quorum_of_one_lists_and_deletes_keys_while_the_default_quorum_is_unavailable()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var http = cluster[1].Http;
        await http.CallAsync("POST /v1/a", """{"value":7}""");
        await cluster.StopAsync("node-2");

        Assert.Equal(504, (await http.CallAsync("GET /v1")).Status);
        Assert.Contains("[\"a\"]", (await http.CallAsync("GET /v1?quorum=1")).Text, StringComparison.Ordinal);
        Assert.Contains("\"value\":[7]", (await http.CallAsync("GET /v1?quorum=1&values=true")).Text, StringComparison.Ordinal);
        Assert.Equal(504, (await http.CallAsync("GET /v1?quorum=1&consistency=strong")).Status);
        Assert.Equal(200, (await http.CallAsync("DELETE /v1?prefix=a&quorum=1")).Status);
        Assert.Equal(404, (await http.CallAsync("GET /v1/a?quorum=1")).Status);
    }

    [Theory]
    [InlineData("GET /v1?quorum=0", "'quorum' must be")]
    [InlineData("GET /v1?consistency=weak", "'consistency' must be")]
    [InlineData("GET /v1?values=true&allReplicas=true&quorum=1", "'allReplicas' is not valid with")]
    [InlineData("GET /v1?values=true&allReplicas=true&delimiter=/", "'allReplicas' is not valid with")]
    [InlineData("GET /v1?values=true&allReplicas=true&filter=@", "'allReplicas' is not valid with")]
    [InlineData("GET /v1?count=true&limit=5", "'count' is not valid with")]
    [InlineData("GET /v1?filter=", "at character 1")]
    [InlineData("GET /v1?filter=@.a%3D1", "at character 4")]
    [InlineData("GET /v1?sizes=1", "'sizes' must be")]
    [InlineData("GET /v1?sizes=true&values=true", "'sizes' is not valid with")]
    [InlineData("GET /v1?delimiter=%FF", "'delimiter' must be")]
    [InlineData("POST /v1?quorum=1&quorum=2", "'quorum' must be")]
    [InlineData("POST /v1?overwrite=yes", "'overwrite' must be")]
    [InlineData("POST /v1?ttl=abc", "'ttl' must be")]
    public async Task Invalid_option_value_gets_400(string line, string message)
    {
        var reply = await nodes.Healthy.CallAsync(line);

        Assert.Equal(400, reply.Status);
        Assert.Contains(message, reply["detail"], StringComparison.Ordinal);
    }

    private static string StatusesOf(JsonArray results) => string.Join(' ', results.Select(result => result!["status"]));

    /// <summary>Sends a batch in whose operations <c>~</c> stands for this test's key prefix.</summary>
    private async Task<JsonArray> SendBatchAsync(HttpClient http, string query, string operations)
    {
        var body = $$"""{"operations":[{{operations.Replace("~", _prefix, StringComparison.Ordinal)}}]}""";
        var reply = await http.CallAsync($"POST /v1?{query}", body);
        Assert.True(reply.Status == 200, reply.Text);
        return reply.Json["results"]!.AsArray();
    }
}
