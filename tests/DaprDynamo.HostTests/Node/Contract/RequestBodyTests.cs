using System.Text;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Checks that a handwritten request body is either stored unchanged or rejected with an error that names the cause.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class RequestBodyTests(ContractNodes nodes)
{
    private const string Value = """{"name":"café 😀","price":1.50,"escaped":"\u00e9"}""";

    private readonly string _key = ContractNodes.NewPrefix();

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16", false)]
    [InlineData("utf-16BE", true)]
    [InlineData("utf-16BE", false)]
    [InlineData("utf-32", true)]
    [InlineData("utf-32BE", false)]
    public async Task Write_and_batch_in_any_Unicode_encoding_store_the_same_bytes(string encodingName, bool hasMark)
    {
        var encoding = Encoding.GetEncoding(encodingName);
        byte[] Saved(string json) => encoding.GetBytes((hasMark ? "\uFEFF" : "") + json + "\r\n");

        await nodes.Healthy.CallWithBytesAsync($"POST /v1/{_key}a", Saved($$"""{"value":{{Value}}}"""));
        await nodes.Healthy.CallWithBytesAsync("POST /v1", Saved($$"""{"operations":[{"create":"{{_key}}b","value":{{Value}}}]}"""));

        Assert.Contains($"[{Value}]", (await nodes.Healthy.CallAsync($"GET /v1/{_key}a")).Text, StringComparison.Ordinal);
        Assert.Contains($"[{Value}]", (await nodes.Healthy.CallAsync($"GET /v1/{_key}b")).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "the input is empty")]
    [InlineData("{\"operations\":[],}", "line 1, column 17: a trailing comma")]
    [InlineData("{\"x\":\"café\"}", "not valid UTF-8 at line 1, column 10 (byte 0xE9)")]
    public async Task Invalid_body_is_rejected_with_cause_and_position(string latin1, string cause)
    {
        foreach (var line in (string[])[$"POST /v1/{_key}", "POST /v1"])
        {
            var reply = await nodes.Healthy.CallWithBytesAsync(line, Encoding.Latin1.GetBytes(latin1));

            Assert.Equal((400, ProblemTypes.BadJson), (reply.Status, reply["type"]));
            Assert.Contains(cause, reply["detail"], StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("600.0", 201)]
    [InlineData("6e2", 201)]
    [InlineData("600.5", 400)]
    [InlineData("-600.0", 400)]
    [InlineData("0.0", 400)]
    [InlineData("1e400", 400)]
    public async Task Ttl_may_be_a_whole_number_in_any_notation(string ttl, int status)
    {
        var single = await nodes.Healthy.CallAsync($"POST /v1/{_key}a?ttl={ttl}", """{"value":1}""");
        var batch = await nodes.Healthy.CallAsync(
            "POST /v1", $$"""{"operations":[{"create":"{{_key}}b","value":1,"ttl":{{ttl}},"quorum":1.0}]}""");

        var result = batch.Json["results"]![0]!;
        Assert.Equal((status, status), (single.Status, (int)result["status"]!));
        Assert.Equal(status == 201, (int?)result["expiresIn"] is > 500 and <= 600);
    }

    /// <summary>
    /// Guards against a check for duplicate JSON properties that takes quadratic time. For this body, it would take minutes and time out.
    /// </summary>
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Batch_operation_with_many_unknown_properties_reports_only_the_first_one()
    {
        var map = string.Join(',', Enumerable.Range(0, 340_000).Select(i => $"\"k{i:D6}\":1"));

        var reply = await nodes.Healthy.CallAsync("POST /v1", $$"""{"operations":[{{{map}}},{"create":"{{_key}}","value":1}]}""");

        var results = (JsonArray)reply.Json["results"]!;
        Assert.Equal([400, 201], results.Select(result => (int)result!["status"]!));
        Assert.Contains("'k000000'", (string?)results[0]!["detail"], StringComparison.Ordinal);
    }
}
