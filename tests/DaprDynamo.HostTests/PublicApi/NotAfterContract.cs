using System.Globalization;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests the time limit of a write, and the header from which clients compute it.</summary>
public abstract class NotAfterContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const string NotAfter = "X-Dynamo-Not-After";
    private const string ClusterTime = "X-Dynamo-Cluster-Time";
    private const string TooLate = "urn:daprdynamo:problem:too-late";
    private const string FarFuture = "9000000000000";

    private readonly string _key = NewKey();

    [Theory]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2}""")]
    [InlineData("POST /v1", """{"atomic":true,"operations":[{"put":"KEY","value":2}]}""")]
    [InlineData("POST /v1", """{"atomic":true,"operations":[{"put":"KEY-other","value":2},{"put":"KEY","value":2}]}""")]
    public async Task Write_succeeds_before_its_limit_and_has_no_effect_after_it(string line, string body)
    {
        await CreateKeyAsync(_key, "1");
        var now = await ReadClusterTimeAsync();

        var late = (await SendAsync(line, body, (NotAfter, $"{now - 60_000}"), (ClusterTime, "query"))).ShouldBeProblem(503);

        Assert.Equal(TooLate, late.Json.GetProperty("type").GetString());
        Assert.Equal((false, true), (late.Headers.ContainsKey("Retry-After"), late.Headers.ContainsKey(ClusterTime)));
        (await Api.GetAsync(_key, "?consistency=strong")).ShouldHaveValues("1");
        (await SendAsync(line, body, (NotAfter, $"{now + 600_000}"))).ShouldBeJson(200);
        (await Api.GetAsync(_key, "?consistency=strong")).ShouldHaveValues("2");
    }

    [Theory]
    [InlineData("DELETE /v1/KEY", null)]
    [InlineData("DELETE /v1?prefix=KEY", null)]
    [InlineData("GET /v1/KEY?ttl=86400", null)]
    [InlineData("GET /v1/KEY?ttl=/seconds", null)]
    [InlineData("POST /v1/KEY-other", """{"value":2}""")]
    public async Task Late_delete_renewal_or_create_has_no_effect(string line, string? body)
    {
        var created = await SendAsync("POST /v1/KEY?ttl=600", """{"value":{"seconds":86400}}""", (ClusterTime, "query"));

        var late = (await SendAsync(line, body, (NotAfter, "1"))).ShouldBeProblem(503);

        Assert.Equal(TooLate, late.Json.GetProperty("type").GetString());
        Assert.Equal("all", created.Headers["X-Dynamo-Limited-Writes"]);
        var stored = (await Api.GetAsync(_key, "?consistency=strong")).ShouldBeJson(200);
        Assert.Equal(created.Json.GetProperty("expiresAt").GetString(), stored.Json.GetProperty("expiresAt").GetString());
        (await Api.GetAsync(_key + "-other")).ShouldBeProblem(404);
    }

    [Theory]
    [InlineData("GET /v1/KEY", null)]
    [InlineData("GET /v1/KEY?consistency=strong", null)]
    [InlineData("DELETE /v1?prefix=KEY&dryRun=true", null)]
    [InlineData("POST /v1", """{"atomic":true,"operations":[{"get":"KEY"},{"get":"KEY-other"}]}""")]
    public async Task Late_read_is_served(string line, string? body)
    {
        await CreateKeyAsync(_key, "1");

        (await SendAsync(line, body, (NotAfter, "1"))).ShouldBeJson(200);
    }

    [Fact]
    public async Task Late_batch_serves_its_reads_and_rejects_its_writes()
    {
        await CreateKeyAsync(_key, "1");
        const string Body = """{"operations":[{"get":"KEY"},{"delete":"KEY","ifMatch":"*"},{"delete":"KEY"}]}""";

        var results = (await SendAsync("POST /v1", Body, (NotAfter, "0"))).ShouldBeJson(200).Json.GetProperty("results");

        Assert.Equal([200, 503, 503], results.EnumerateArray().Select(result => result.GetProperty("status").GetInt32()));
        Assert.Equal(TooLate, results[1].GetProperty("type").GetString());
        (await Api.GetAsync(_key)).ShouldHaveValues("1");
    }

    [Theory]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2}""", NotAfter, "-1")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2}""", NotAfter, "1, 2")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2}""", NotAfter, "99999999999999999999")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2}""", ClusterTime, FarFuture)]
    [InlineData("POST /v1", """{"operations":[{"delete":"KEY","ifMatch":"*"}]}""", NotAfter, "2030-01-31T12:00:00Z")]
    [InlineData("DELETE /v1?prefix=KEY", null, NotAfter, "soon")]
    [InlineData("POST /v1", """{"operations":[{"delete":"KEY"}]}""", "X-Dynamo-Max-Wait-Ms", "soon")]
    [InlineData("DELETE /v1/KEY", null, "X-Dynamo-Max-Wait-Ms", "soon")]
    public async Task Malformed_header_gets_400(string line, string? body, string header, string value)
    {
        await CreateKeyAsync(_key, "1");

        var response = (await SendAsync(line, body, (header, value))).ShouldBeProblem(400);

        Assert.Contains(header, response.Json.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await Api.GetAsync(_key)).ShouldHaveValues("1");
    }

    [Fact]
    public async Task Response_has_no_cluster_time_unless_the_request_asks_for_it() =>
        Assert.DoesNotContain(ClusterTime, (await Api.GetAsync(_key)).Headers);

    private async Task<long> ReadClusterTimeAsync()
    {
        var text = "";
        await Poll.ForValueAsync(
            async () => text = (await SendAsync("GET /v1/KEY", body: null, (ClusterTime, "query"))).Headers[ClusterTime],
            static time => time != "unknown",
            "The node does not know the cluster time.");
        return long.Parse(text, CultureInfo.InvariantCulture);
    }

    private Task<ApiTestResponse> SendAsync(string line, string? body, params (string Name, string Value)[] headers)
    {
        var parts = line.Replace("KEY", _key, StringComparison.Ordinal).Split(' ');
        return Api.SendAsync(new HttpMethod(parts[0]), parts[1], body?.Replace("KEY", _key, StringComparison.Ordinal), headers);
    }
}
