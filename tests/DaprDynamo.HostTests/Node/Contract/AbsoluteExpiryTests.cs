using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Checks writes whose <c>ttl</c> is a time. In the test data, <c>YEAR</c> stands for next year.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class AbsoluteExpiryTests(ContractNodes nodes)
{
    private const string Body = """{"value":1}""";

    private readonly string _key = ContractNodes.NewPrefix();

    [Theory]
    [InlineData("YEAR-06-30T12:00:00Z", "YEAR-06-30T12:00:00Z")]
    [InlineData("YEAR-06-30t12:00:00.5z", "YEAR-06-30T12:00:00.5Z")]
    [InlineData("YEAR-06-30T12:00:00.123456789Z", "YEAR-06-30T12:00:00.123Z")]
    [InlineData("YEAR-06-30T14:00:00+02:00", "YEAR-06-30T12:00:00Z")]
    [InlineData("YEAR-06-30T14:00:00%2B02:00", "YEAR-06-30T12:00:00Z")]
    [InlineData("YEAR-06-30%2008:30:00-03:30", "YEAR-06-30T12:00:00Z")]
    public async Task Time_is_stored_and_reported_in_UTC(string sent, string reported)
    {
        await nodes.Healthy.CallAsync($"POST /v1/{_key}?ttl={Dated(sent)}", Body);

        Assert.Equal(Dated(reported), (await nodes.Healthy.CallAsync($"GET /v1/{_key}"))["expiresAt"]);
    }

    [Theory]
    [InlineData("POST", "YEAR-06-30T12:00:00", "a time with an offset")]
    [InlineData("POST", "YEAR-06-30", "a time with an offset")]
    [InlineData("POST", "YEAR-02-30T12:00:00Z", "a time with an offset")]
    [InlineData("POST", "60&ttl=YEAR-06-30T12:00:00Z", "a time with an offset")]
    [InlineData("GET", "YEAR-06-30T12:00:00Z", "Writes also accept a time")]
    [InlineData("POST", "1970-01-01T00:00:00Z", "in the past")]
    [InlineData("POST", "0001-01-01T00:00:00Z", "in the past")]
    [InlineData("POST", "9999-12-31T23:59:59Z", "more than ten years ahead")]
    public async Task Invalid_time_is_rejected_with_its_cause_and_writes_nothing(string method, string ttl, string cause)
    {
        var reply = await nodes.Healthy.CallAsync($"{method} /v1/{_key}?ttl={Dated(ttl)}", method == "GET" ? null : Body);

        Assert.Equal(400, reply.Status);
        Assert.Contains(cause, reply["detail"], StringComparison.Ordinal);
        Assert.Equal(404, (await nodes.Healthy.CallAsync($"GET /v1/{_key}")).Status);
    }

    [Fact]
    public async Task Retry_is_recognized_by_the_instant_and_not_by_its_spelling()
    {
        Task<Reply> CreateAsync(string time) =>
            nodes.Healthy.CallAsync($"POST /v1/{_key}?ttl={Dated(time)}", Body, "If-None-Match: *", "Idempotency-Key: one");

        var first = await CreateAsync("YEAR-06-30T12:00:00Z");
        var retry = await CreateAsync("YEAR-06-30T13:00:00.000+01:00");
        var other = await CreateAsync("YEAR-06-30T12:00:01Z");

        Assert.Equal((201, 201, first.ETag, 422), (first.Status, retry.Status, retry.ETag, other.Status));
    }

    private static string Dated(string text) => text.Replace("YEAR", $"{DateTimeOffset.UtcNow.Year + 1}", StringComparison.Ordinal);
}
