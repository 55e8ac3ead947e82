using System.Text.RegularExpressions;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Checks that a request which a node would not honor in full gets 400, and changes nothing.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed partial class UnknownOptionTests(ContractNodes nodes)
{
    /// <summary>A valid request for each operation that needs more than its path. KEY exists, and KEY-new does not.</summary>
    private static readonly Dictionary<string, (string Target, string? Body)> ValidRequests = new()
    {
        ["createKey"] = ("/v1/KEY-new", """{"value":2}"""),
        ["putKey"] = ("/v1/KEY?overwrite=true", """{"value":2}"""),
        ["patchKey"] = ("/v1/KEY", """{"mergePatch":2}"""),
        ["deleteKeys"] = ("/v1?prefix=KEY", null),
        ["sendBatch"] = ("/v1", """{"operations":[{"delete":"KEY"}]}"""),
    };

    private readonly string _key = ContractNodes.NewPrefix();

    /// <summary>The routes come from the OpenAPI document, so a new one is covered. A failure may stop the node.</summary>
    [Fact]
    public async Task Every_route_rejects_an_unknown_parameter_and_an_unknown_property()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var http = cluster[1].Http;
        await http.CallAsync($"POST /v1/{_key}", """{"value":1}""");
        var before = await ReadStateAsync(http);
        var routes = (
            from path in (await http.CallAsync($"GET {ApiDocs.DocumentPath}")).Json["paths"]!.AsObject()
            where !path.Key.StartsWith("/healthz", StringComparison.Ordinal)
            from verb in path.Value!.AsObject()
            let id = (string)verb.Value!["operationId"]!
            let valid = ValidRequests.GetValueOrDefault(id, (Target: PathParameter().Replace(path.Key, "KEY"), Body: null))
            select (Line: $"{verb.Key.ToUpperInvariant()} {valid.Target}", valid.Body)).ToList();

        foreach (var (line, body) in routes)
        {
            AssertRejected(await CallAsync(http, $"{line}{(line.Contains('?') ? '&' : '?')}colour=blue", body), "colour");
            AssertRejected(await CallAsync(http, line, body is null ? """{"colour":1}""" : $$"""{"colour":1,{{body[1..]}}"""), "colour");
        }

        Assert.InRange(routes.Count, 25, int.MaxValue);
        Assert.Equal(before, await ReadStateAsync(http));
    }

    [Theory]
    [InlineData("GET /v1?prefx=KEY", null, "prefx", "prefix")]
    [InlineData("GET /v1?prefx=KEY", null, "prefx", "prefix", "Accept: text/event-stream")]
    [InlineData("DELETE /v1?prefix=KEY&dry=true", null, "dry", "dryRun")]
    [InlineData("DELETE /v1?prefix=KEY&dry_run=true", null, "dry_run", "dryRun")]
    [InlineData("DELETE /v1/KEY", null, "If-Unmodified-Since", "If-Match", "If-Unmodified-Since: Mon, 01 Jan 2001 00:00:00 GMT")]
    [InlineData("PUT /v1/KEY?overwrite=true&ttlInSeconds=60", """{"value":2}""", "ttlInSeconds", "ttl")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2,"etag":"stale"}""", "etag", "If-Match")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"valeu":2}""", "valeu", "value")]
    [InlineData("POST /v1", """{"atomic":true,"operations":[{"ifMach":"*","delete":"KEY"}]}""", "ifMach", "ifMatch")]
    [InlineData("POST /admin/rebalance?forse=true", null, "forse", "force")]
    public async Task Error_names_the_nearest_valid_option(string line, string? body, string sent, string nearest, string? header = null)
    {
        var reply = await CallWithoutEffectAsync(line, body, header);

        AssertRejected(reply, sent);
        Assert.Contains($"'{nearest}'", reply["detail"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2,"clock":"CLOCK"}""", null)]
    [InlineData("PUT /v1/KEY", """{"value":2,"clock":"CLOCK"}""", "If-Match: *")]
    [InlineData("PUT /v1/KEY", """{"value":2,"clock":"CLOCK"}""", "If-None-Match: \"other\"")]
    [InlineData("DELETE /v1/KEY?clock=CLOCK", null, "If-Match: *")]
    [InlineData("POST /v1", """{"atomic":true,"operations":[{"put":"KEY","value":2,"clock":"CLOCK","overwrite":true}]}""", null)]
    public async Task Clock_that_would_not_protect_later_values_is_rejected(string line, string? body, string? header) =>
        AssertRejected(await CallWithoutEffectAsync(line, body, header), "clock");

    [Theory]
    [InlineData("""["other"]""")]
    [InlineData("1")]
    [InlineData("{} {}")]
    public async Task Delete_by_prefix_with_a_body_is_rejected(string body) =>
        Assert.Equal(400, (await CallWithoutEffectAsync("DELETE /v1?prefix=KEY", body, header: null)).Status);

    [Theory]
    [InlineData("DELETE", "after")]
    [InlineData("GET", "after")]
    [InlineData("GET", "start")]
    [InlineData("GET", "end")]
    public async Task Bound_without_the_prefix_is_rejected(string method, string bound) =>
        AssertRejected(await CallWithoutEffectAsync($"{method} /v1?prefix=KEY&{bound}=-", body: null, header: null), bound);

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"mergePatch":2,"jsonPatch":[]}""")]
    [InlineData("""[{"op":"replace","path":"","value":2}]""")]
    public async Task Patch_in_plain_JSON_needs_exactly_one_named_document(string body) =>
        AssertRejected(await CallWithoutEffectAsync("PATCH /v1/KEY", body, header: null), "mergePatch");

    private static void AssertRejected(Reply reply, string name)
    {
        Assert.True(reply.Status == 400, reply.ToString());
        Assert.Contains($"'{name}'", reply["detail"], StringComparison.Ordinal);
    }

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex PathParameter();

    private async Task<Reply> CallWithoutEffectAsync(string line, string? body, string? header)
    {
        var clock = (await nodes.Healthy.CallAsync($"POST /v1/{_key}", """{"value":1}"""))["clock"];
        var before = await ReadStateAsync(nodes.Healthy);
        var reply = await CallAsync(nodes.Healthy, WithClock(line)!, WithClock(body), header is null ? [] : [header]);
        Assert.Equal(before, await ReadStateAsync(nodes.Healthy));
        return reply;

        string? WithClock(string? text) => text?.Replace("CLOCK", clock, StringComparison.Ordinal);
    }

    private async Task<string> ReadStateAsync(HttpClient http) =>
        (await http.CallAsync($"GET /v1?prefix={_key}&values=true&changesFrom=false")).Text + (await http.CallAsync("GET /nodes")).Text;

    private Task<Reply> CallAsync(HttpClient http, string line, string? body, params string[] headers) => http.CallAsync(
        line.Replace("KEY", _key, StringComparison.Ordinal), body?.Replace("KEY", _key, StringComparison.Ordinal), headers);
}
