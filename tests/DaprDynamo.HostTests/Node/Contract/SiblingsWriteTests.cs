using System.Text;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Tests the write that sets several siblings, and the listing that reports their expiries and reads all replicas.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class SiblingsWriteTests(ContractNodes nodes)
{
    private const string Two = """{"siblings":[{"value":1},{"value":2,"ttl":600}]}""";

    private readonly string _key = ContractNodes.NewPrefix();

    [Fact]
    public async Task Siblings_are_stored_atomically_and_a_listing_reports_each_expiry()
    {
        var created = await PutAsync("", Two, "If-None-Match: *");
        var rejected = await PutAsync("", """{"siblings":[{"value":3},{"value":4}]}""", "If-None-Match: *");
        var entry = (await nodes.Healthy.CallAsync($"GET /v1?prefix={_key}&values=true")).Json["keys"]![0]!;

        Assert.Equal((201, 412), (created.Status, rejected.Status));
        Assert.Equal(("[1,2]", created["etag"]), (entry["value"]!.ToJsonString(), (string?)entry["etag"]));
        Assert.Equal([true, false], entry["expiries"]!.AsArray().Select(expiry => expiry is null));
    }

    [Fact]
    public async Task Clock_of_a_siblings_write_covers_all_of_its_values()
    {
        var written = await PutAsync("?overwrite=true", Two);

        await nodes.Healthy.CallAsync($"PUT /v1/{_key}", $$"""{"value":"merged","clock":"{{written["clock"]}}"}""");

        Assert.Equal("""["merged"]""", (await nodes.Healthy.CallAsync($"GET /v1/{_key}")).Json["value"]!.ToJsonString());
    }

    [Fact]
    public async Task Retry_of_a_siblings_write_is_deduplicated_unless_any_sibling_differs()
    {
        string[] headers = ["If-None-Match: *", "Idempotency-Key: 1"];
        var first = await PutAsync("", Two, headers);

        var retry = await PutAsync("", Two, headers);
        var otherValue = await PutAsync("", Two.Replace(":2", ":3", StringComparison.Ordinal), headers);
        var otherExpiry = await PutAsync("", Two.Replace("600", "700", StringComparison.Ordinal), headers);

        Assert.Equal((201, first.ETag, 422, 422), (retry.Status, retry.ETag, otherValue.Status, otherExpiry.Status));
    }

    [Theory]
    [InlineData("", Two, 400, "needs 'overwrite=true'")]
    [InlineData("?overwrite=true&ttl=5", Two, 400, "on each sibling")]
    [InlineData("?overwrite=true", """{"value":1}""", 400, "only 'siblings'")]
    [InlineData("?overwrite=true", """{"siblings":[]}""", 400, "1 to 1024 objects")]
    [InlineData("?overwrite=true", """{"siblings":[1]}""", 400, "1 to 1024 objects")]
    [InlineData("?overwrite=true", """{"siblings":[MANY{"value":1}]}""", 400, "1 to 1024 objects")]
    [InlineData("?overwrite=true", """{"siblings":[{"value":1},{"ttl":5}]}""", 400, "no property 'value'")]
    [InlineData("?overwrite=true", """{"siblings":[{"value":1,"expiresAt":"2030-01-31T12:00:00Z"}]}""", 400, "an optional 'ttl'")]
    [InlineData("?overwrite=true", """{"siblings":[{"value":1},{"value":2,"ttl":"keep"}]}""", 400, "seconds or a time")]
    [InlineData("?overwrite=true", """{"siblings":[{"value":1},{"value":2,"ttl":0}]}""", 400, "'ttl' must be")]
    [InlineData("?overwrite=true", """{"siblings":[{"value":1},{"value":"LARGE"}]}""", 413, "The value is too large")]
    public async Task Invalid_siblings_write_is_rejected_and_stores_nothing(string query, string body, int status, string cause)
    {
        var many = string.Concat(Enumerable.Repeat("""{"value":1},""", KeyApi.MaxSiblingsPerWrite));
        var large = new string('x', KeyApi.MaxValueSizeBytes);

        var reply = await PutAsync(
            query, body.Replace("MANY", many, StringComparison.Ordinal).Replace("LARGE", large, StringComparison.Ordinal));

        Assert.Equal(status, reply.Status);
        Assert.Contains(cause, reply["detail"], StringComparison.Ordinal);
        Assert.Equal(404, (await nodes.Healthy.CallAsync($"GET /v1/{_key}")).Status);
    }

    [Fact]
    public async Task Body_over_the_limit_of_a_siblings_write_gets_413_with_that_limit()
    {
        var reply = await PutAsync("?overwrite=true", Two.PadRight(KeyApi.MaxSiblingsBodySizeBytes + 1), "Expect: 100-continue");

        Assert.Equal((413, "The siblings are too large: the limit of the body is 26,214,400 bytes."), (reply.Status, reply["detail"]));
    }

    [Fact]
    public async Task Listing_of_all_replicas_confirms_what_it_read_and_names_a_stopped_node()
    {
        var line = $"GET /v1?prefix={_key}&values=true&allReplicas=true";
        var clusterId = (await nodes.Healthy.CallAsync("GET /nodes"))["formation"];
        await nodes.Degraded.CallAsync($"POST /v1/{_key}", """{"value":1}""");

        var healthy = await nodes.Healthy.CallAsync(line);
        var degraded = await nodes.Degraded.CallAsync(line);

        Assert.Equal(
            $$"""{"clusterId":"{{clusterId}}","unreadNodes":[],"pendingHints":0,"lostRecords":0,"""
                + "\"transactionsBefore\":0,\"transactionsAfter\":0,\"hasUnreadPartitions\":false,\"isNodeBusy\":false}",
            healthy.Json["coverage"]!.ToJsonString());
        Assert.Equal("""["node-2"]""", degraded.Json["coverage"]!["unreadNodes"]!.ToJsonString());
        Assert.Equal(_key, (string?)degraded.Json["keys"]![0]!["key"]);
        Assert.Equal(400, (await nodes.Healthy.CallAsync("GET /v1?allReplicas=true")).Status);
    }

    private async Task<Reply> PutAsync(string query, string body, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/{_key}{query}");
        request.Content = new StringContent(body, Encoding.UTF8, KeyApi.SiblingsMediaType);
        foreach (var header in headers.Select(header => header.Split(": ", 2)))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        using var response = await nodes.Healthy.SendAsync(request);
        return await Reply.ReadAsync(response);
    }
}
