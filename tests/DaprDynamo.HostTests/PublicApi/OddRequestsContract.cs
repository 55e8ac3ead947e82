using System.Text;
using System.Text.Json;
using DaprDynamo.HostTests.PublicApi.OddRequests;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Sends raw requests that no client library would produce. Each must get an acceptable status without a stack trace, a rejected request
/// must change nothing, and the server must keep serving.
/// </summary>
public abstract class OddRequestsContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    private static readonly Dictionary<string, OddRequest> Rows =
        new[] { QuorumRows.All, ClockRows.All, KeyRows.All, BodyRows.All, HeaderRows.All, ConditionRows.All }.SelectMany(rows => rows)
            .ToDictionary(row => row.Name);

    /// <summary>All test cases.</summary>
    internal static IReadOnlyCollection<OddRequest> All => Rows.Values;

    public static TheoryData<string> Names => [.. Rows.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Tier", "CI")]
    public async Task Unusual_raw_HTTP_request_gets_an_expected_status_and_the_server_keeps_serving(string name)
    {
        var row = Rows[name];
        var written = NewKey("odd-written");
        var other = NewKey("odd-other");
        var context = new OddRequestContext(
            Api.Address.Authority, NewKey("odd"), written, await CreateKeyAsync(written, "1"), await CreateKeyAsync(other, "1"));

        var reply = await ExchangeAsync(row.Bytes(context), row.IsHead);

        var bodyStart = reply.Text.Length > 1_000 ? reply.Text[..1_000] : reply.Text;
        var description = $"{name} -> {Encoding.Latin1.GetString(reply.Head.Span)}{bodyStart}";
        Assert.True(row.AllowedStatuses.Contains(reply.Status), $"Expected {string.Join(" or ", row.AllowedStatuses)}: {description}");
        ApiAssertions.ShouldHaveNoStackTrace(reply.Text);
        if (reply.Header(CorrelationId.HeaderName) is null)
        {
            // Kestrel has rejected the request before any middleware ran, and sends only a status.
            Assert.True(reply is { Status: >= 400, Body.IsEmpty: true }, description);
        }
        else if (reply.Status >= 400 && !row.IsHead)
        {
            ShouldBeProblem(reply, description);
        }

        if (reply.Status == 201 && row.StoredValue is { } value)
        {
            (await Api.GetAsync(context.FreshKey)).ShouldHaveValues(value);
        }
        else if (reply.Status >= 400)
        {
            (await Api.GetAsync(context.FreshKey)).ShouldBe(404);
            (await Api.GetAsync(context.WrittenKey)).ShouldHaveValues("1");
        }

        (await Api.PostAsync(NewKey("odd-after"), "1")).ShouldBeJson(201);
    }

    private static void ShouldBeProblem(WireReply reply, string description)
    {
        Assert.True(
            reply.Header("Content-Type")?.StartsWith("application/problem+json", StringComparison.Ordinal),
            $"Expected a problem document: {description}");
        using var problem = JsonDocument.Parse(reply.Body);
        Assert.True(
            problem.RootElement.TryGetProperty("traceId", out var trace) && trace.GetString() is { Length: > 0 },
            $"Expected a trace ID: {description}");
        Assert.True(
            problem.RootElement.TryGetProperty("status", out var status) && status.GetInt32() == reply.Status,
            $"Expected the status in the body: {description}");
    }

    private async Task<WireReply> ExchangeAsync(byte[] request, bool isHead)
    {
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        using var connection = await WireConnection.OpenAsync(Api.Address, limit.Token);

        // Start reading first: the server may reject the request and close the connection before it has read all of it.
        var reading = connection.ReadAsync(isHead, limit.Token);
        var sending = connection.SendAsync(request, limit.Token).AsTask();
        try
        {
            return await reading;
        }
        finally
        {
            // Close the connection to abort a send that is still in progress. The response has arrived, so the server does not need the
            // remaining bytes.
            connection.Dispose();
            await sending.ContinueWith(static sent => sent.Exception, TaskScheduler.Default);
        }
    }
}
