using DaprDynamo.HttpApi.Guard;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>
/// Checks that the key API ignores no option silently: each one takes effect, or the request is rejected and changes nothing.
/// </summary>
[Collection(ContractNodesCollection.Name)]
public sealed class OptionTests(ContractNodes nodes)
{
    private readonly string _key = ContractNodes.NewPrefix();

    /// <summary>
    /// Each test case lists the options that change what an endpoint does, and then those that it satisfies anyway. In these lists,
    /// <c>?a</c> is a query parameter, <c>.a</c> is a JSON property, and any other name is a header. An operation's <c>traceId</c> changes
    /// only the telemetry, which <c>CombinedCallTests</c> checks.
    /// </summary>
    [Theory]
    [InlineData(KeyEndpoint.Get, "?quorum ?encoding ?consistency ?ttl ?wait If-Match If-None-Match", "Idempotency-Key X-Dynamo-Not-After")]
    [InlineData(KeyEndpoint.Create, ".value ?quorum ?encoding ?ttl If-None-Match Idempotency-Key X-Dynamo-Not-After", ".clock")]
    [InlineData(
        KeyEndpoint.Put, ".value ?quorum ?encoding ?overwrite ?ttl .clock If-Match If-None-Match Idempotency-Key X-Dynamo-Not-After", "")]
    [InlineData(KeyEndpoint.Delete, "?quorum ?encoding ?clock If-Match If-None-Match Idempotency-Key X-Dynamo-Not-After", "")]
    [InlineData(
        KeyEndpoint.List,
        "?quorum ?consistency ?prefix ?after ?limit ?values ?entries ?allReplicas ?delimiter ?sizes ?start ?end ?reverse ?changesFrom "
        + "?filter ?count",
        "If-None-Match Idempotency-Key")]
    [InlineData(KeyEndpoint.Watch, "?prefix ?from Last-Event-ID", "If-None-Match Idempotency-Key")]
    [InlineData(KeyEndpoint.DeletePrefix, "?quorum ?consistency ?prefix ?after ?dryRun X-Dynamo-Not-After ?start ?end", "Idempotency-Key")]
    [InlineData(KeyEndpoint.Batch, "?quorum ?consistency ?overwrite ?ttl Idempotency-Key .atomic X-Dynamo-Not-After", "")]
    [InlineData(
        KeyEndpoint.Patch, "?quorum ?encoding ?ttl If-Match If-None-Match Idempotency-Key X-Dynamo-Not-After ?create ?initialTtl", "")]
    [InlineData(
        KeyEndpoint.BatchPatch,
        ".quorum .ttl .ifMatch .ifNoneMatch .idempotencyKey .jsonPatch .mergePatch .createIfMissing .initialTtl .returnValue",
        ".traceId")]
    [InlineData(KeyEndpoint.BatchGet, ".quorum .consistency .ttl .ifMatch .ifNoneMatch", ".traceId")]
    [InlineData(KeyEndpoint.BatchCreate, ".value .quorum .ttl .ifNoneMatch .idempotencyKey", ".clock .traceId")]
    [InlineData(KeyEndpoint.BatchPut, ".value .quorum .overwrite .ttl .clock .ifMatch .ifNoneMatch .idempotencyKey", ".traceId")]
    [InlineData(KeyEndpoint.BatchDelete, ".quorum .clock .ifMatch .ifNoneMatch .idempotencyKey", ".traceId")]
    [Trait("Tier", "CI")]
    public async Task Every_option_takes_effect_or_is_rejected_without_changing_data(KeyEndpoint endpoint, string obeyed, string harmless)
    {
        var cases =
            from option in KeyApiOptions.All
            from location in Enum.GetValues<OptionLocation>()
            where OptionProbe.CanSend(endpoint, location)

            // In an operation, that name is the verb.
            where option.Name != "create" || !KeyEndpoint.BatchOperation.HasFlag(endpoint)
            where location != OptionLocation.Header || option.HeaderName is not null || !option.SharesNameWithUnrelatedHeader
            select (Option: option, Location: location);
        var withEffect = new List<string>();
        var withoutEffect = new List<string>();

        foreach (var (option, location) in cases)
        {
            var name = location == OptionLocation.Header ? option.HeaderName ?? option.Name : option.Name;
            var label = location switch { OptionLocation.Query => "?", OptionLocation.Property => ".", _ => "" } + name;

            // Quorum and consistency make a difference only if replicas are missing. A patch needs a majority whatever its quorum is.
            var http = (option.Name, endpoint) switch
            {
                ("quorum", KeyEndpoint.Patch or KeyEndpoint.BatchPatch) => nodes.BareMajority,
                ("quorum" or "consistency", not KeyEndpoint.Watch) => nodes.Degraded,
                _ => nodes.Healthy,
            };
            var observed = await new OptionProbe(http, endpoint, option).RunAsync(location);
            if (observed.Status == 400)
            {
                Assert.True(observed.Before == observed.After, $"{label}: {observed}");
                Assert.Contains($"'{name}' is not ", observed.Body, StringComparison.Ordinal);
                continue;
            }

            var baseline = await new OptionProbe(http, endpoint, option).RunAsync(location: null);
            var group = observed == baseline ? withoutEffect : withEffect;
            group.Add(label);
        }

        Assert.Equal(obeyed, string.Join(' ', withEffect));
        Assert.Equal(harmless, string.Join(' ', withoutEffect));
    }

    [Theory]
    [InlineData("DELETE /v1/KEY?dryRun=true", null, "only as the query parameter 'dryRun' of a delete by prefix (DELETE /v1).")]
    [InlineData("DELETE /v1/KEY?dryrun", null, "'dryrun' is not valid")]
    [InlineData("DELETE /v1/KEY?dry_run=1", null, "'dry_run' is not valid")]
    [InlineData("DELETE /v1/KEY?dry-run=true", null, "'dry-run' is not valid")]
    [InlineData("DELETE /v1/KEY?dryRun=false&dryRun=true", null, "'dryRun' is not valid")]
    [InlineData("DELETE /v1/KEY?If-Match=x", null, "Send it as the header 'If-Match'.")]
    [InlineData("DELETE /v1/KEY", """{"clock":"x"}""", "Send it as the query parameter 'clock'.")]
    [InlineData("DELETE /v1/KEY", "dryRun=true", "takes no body.")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2,"TTL":60}""", "Send it as the query parameter 'ttl'.")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"IfMatch":"x","value":2}""", "Send it as the header 'If-Match'.")]
    [InlineData("POST /v1?clock=x", """{"operations":[{"delete":"KEY"}]}""", "Set the JSON property 'clock' on each operation.")]
    [InlineData("PUT /v1/KEY?overwrite=true&expiresAt=x", """{"value":2}""", "Send it as the query parameter 'ttl'.")]
    [InlineData("POST /v1/KEY?expires_in=60", """{"value":2}""", "Send it as the query parameter 'ttl'.")]
    [InlineData("POST /v1?expiresAt=x", """{"operations":[{"delete":"KEY"}]}""", "Send it as the query parameter 'ttl'.")]
    public async Task Option_sent_in_the_wrong_part_of_a_request_gets_400_naming_the_right_part(string line, string? body, string advice)
    {
        var created = await nodes.Healthy.CallAsync($"POST /v1/{_key}", """{"value":1}""");

        var reply = await CallAsync(line, body);

        Assert.Equal(400, reply.Status);
        Assert.Contains(advice, reply["detail"], StringComparison.Ordinal);
        Assert.Equal(created.ETag, (await CallAsync("GET /v1/KEY")).ETag);
    }

    [Theory]
    [InlineData("DELETE /v1?prefix=KEY", "Dry-Run: true", "Send it as the query parameter 'dryRun'.")]
    [InlineData("DELETE /v1/KEY", "IfMatch: \"x\"", "Send it as the header 'If-Match'.")]
    [InlineData("DELETE /v1/KEY", "idempotency_key: 1", "Send it as the header 'Idempotency-Key'.")]
    [InlineData("PUT /v1/KEY?overwrite=true", "Expires-At: x", "Send it as the query parameter 'ttl'.")]
    public async Task Misspelled_option_header_gets_400_with_the_correct_way_to_send_it(string line, string header, string advice)
    {
        var created = await CallAsync("POST /v1/KEY", """{"value":1}""");

        var reply = await nodes.Healthy.CallAsync(line.Replace("KEY", _key, StringComparison.Ordinal), body: null, header);

        Assert.Equal(400, reply.Status);
        Assert.Contains(advice, reply["detail"], StringComparison.Ordinal);
        Assert.Equal(created.ETag, (await CallAsync("GET /v1/KEY")).ETag);
    }

    [Fact]
    public async Task Batch_operation_with_expiresAt_is_told_to_use_ttl()
    {
        var reply = await CallAsync("POST /v1", """{"operations":[{"create":"KEY","value":1,"expiresAt":"2099-01-02T03:04:05Z"}]}""");

        Assert.Contains("Send it as the JSON property 'ttl'.", reply.Text, StringComparison.Ordinal);
        Assert.Equal(404, (await CallAsync("GET /v1/KEY")).Status);
    }

    [Fact]
    public async Task Unrelated_headers_named_like_options_are_ignored()
    {
        var reply = await nodes.Healthy.CallAsync($"POST /v1/{_key}", """{"value":1}""", "From: ann@example.com", "Encoding: utf-8");

        Assert.Equal(201, reply.Status);
    }

    [Theory]
    [InlineData("DELETE /v1/KEY?_=1700000000", null)]
    [InlineData("DELETE /v1?prefix=KEY&_=1&_=2", null)]
    [InlineData("DELETE /v1/KEY", "\r\n")]
    [InlineData("DELETE /v1/KEY", "{}")]
    [InlineData("DELETE /v1/KEY", "null")]
    [InlineData("PUT /v1/KEY?overwrite=true", """{"value":2,"clock":null}""")]
    [InlineData("POST /v1?overwrite=False", """{"operations":[{"delete":"KEY"}]}""")]
    [InlineData("POST /v1", """{"operations":[{"delete":"KEY","ttl":null,"quorum":null,"overwrite":false}]}""")]
    public async Task Write_succeeds_despite_a_cache_buster_or_unset_options(string line, string? body)
    {
        var created = await CallAsync("POST /v1/KEY", """{"value":1}""");

        Assert.Equal(200, (await CallAsync(line, body)).Status);

        Assert.NotEqual(created.ETag, (await CallAsync("GET /v1/KEY")).ETag);
    }

    [Fact]
    public async Task Response_body_of_a_read_is_rejected_as_the_body_of_a_write()
    {
        await CallAsync("POST /v1/KEY?ttl=600", """{"value":1}""");
        var read = await CallAsync("GET /v1/KEY");

        Assert.Equal(400, (await CallAsync("PUT /v1/KEY", read.Text)).Status);
        Assert.Equal(400, (await CallAsync("POST /v1/KEY-copy", read.Text)).Status);
        Assert.Equal(read.ETag, (await CallAsync("GET /v1/KEY")).ETag);
    }

    private Task<Reply> CallAsync(string line, string? body = null) => nodes.Healthy.CallAsync(
        line.Replace("KEY", _key, StringComparison.Ordinal), body?.Replace("KEY", _key, StringComparison.Ordinal));
}
