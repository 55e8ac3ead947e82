using System.Globalization;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>The limit that each attempt of a write carries, and the cluster time from which it is computed.</summary>
public sealed class WriteLimitTests : IDisposable
{
    private static readonly NodeAddress A = new("a", new("http://a.invalid"));
    private static readonly NodeAddress B = new("b", new("http://b.invalid"));

    private readonly FakeTimeProvider _time = new();
    private readonly CancellationTokenSource _call = new();
    private readonly List<string> _sent = [];
    private readonly LimitedWriteSender _sender;

    // The header of the nodes' responses; null to omit it.
    private string? _clusterTime = "1000000";

    public WriteLimitTests() => _sender = new(RespondAsync, static _ => { }, TimeSpan.FromSeconds(10), _time);

    [Theory]
    [InlineData(null, "PUT 1002400")]
    [InlineData(60_000, "PUT 1002400")]
    [InlineData(2_000, "PUT 1001900")]
    [InlineData(100, "PUT 1000090")]
    public async Task First_write_asks_for_the_time_and_its_limit_ends_before_the_deadline(int? deadlineMs, string expected)
    {
        await SendAsync(Write(deadlineMs), A);

        Assert.Equal(["GET ", expected], _sent);
    }

    [Fact]
    public async Task Write_needs_no_extra_request_until_the_time_of_every_node_is_old()
    {
        await SendAsync(KeyRequest.Read("key", ReadConsistency.Strong, quorum: null), A);
        _time.Advance(TimeSpan.FromSeconds(7));
        await SendAsync(Write(), B);
        _time.Advance(ClusterClock.MaxReportAge);
        await SendAsync(Write(), B);

        Assert.Equal(["GET ", "PUT 1009400", "GET ", "PUT 1002400"], _sent);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(KeyApi.ClusterTimeUnknown)]
    [InlineData("-5")]
    public async Task Node_that_reports_no_time_is_asked_once_and_gets_no_limit(string? clusterTime)
    {
        _clusterTime = clusterTime;

        await SendAsync(Write(), A);
        await SendAsync(Write(), A);

        Assert.Equal(["GET ", "PUT ", "PUT "], _sent);
    }

    [Theory]
    [InlineData("5000000", "PUT 5002400", "PUT 1002400")]
    [InlineData(KeyApi.ClusterTimeUnknown, "PUT ", "PUT 1002400")]
    [InlineData(null, "PUT 1002400", "PUT 1002400")]
    public async Task Response_of_one_node_changes_only_the_limits_for_that_node(string? clusterTime, string atThatNode, string atOther)
    {
        await SendAsync(Write(), B);
        _clusterTime = clusterTime;
        await SendAsync(Write(), A);

        await SendAsync(Write(), A);
        await SendAsync(Write(), B);

        Assert.Equal([atThatNode, atOther], _sent[^2..]);
    }

    [Fact]
    public async Task Coalesced_batch_has_the_earliest_limit_of_its_writes()
    {
        await SendAsync(Write() with { Limit = null, CoalescedRequests = [Write(), Write(deadlineMs: 2_000), Write()] }, A);

        Assert.Equal("PUT 1001900", _sent[^1]);
    }

    [Fact]
    public async Task Attempt_after_a_late_one_may_use_the_rest_of_the_timeout()
    {
        await SendAsync(Write(), A);
        var write = Write();
        _clusterTime = "1003000";
        await SendAsync(write, A);
        _time.Advance(TimeSpan.FromSeconds(3));

        await SendAsync(write, A);

        Assert.Equal("PUT 1012900", _sent[^1]);
    }

    [Theory]
    [InlineData(null, 2_500)]
    [InlineData(500, 750)]
    public async Task Abandoned_write_is_settled_when_its_attempt_has_ended(int? deadlineMs, int expectedMs)
    {
        var write = Write(deadlineMs);
        await SendAsync(write, A);

        await _call.CancelAsync();

        Assert.Equal((true, expectedMs), (write.Limit!.IsOver, (int)write.Limit.TimeUntilSettled.TotalMilliseconds));
    }

    [Fact]
    public async Task Abandoned_write_is_neither_retried_nor_sent_to_another_node()
    {
        var write = Write();
        var writeCount = 0;
        using var http = new HttpClient(new StubHandler(request =>
        {
            if (request.Method == HttpMethod.Get)
            {
                return new(HttpStatusCode.NotFound);
            }

            Interlocked.Increment(ref writeCount);
            _call.Cancel();
            throw new HttpRequestException(HttpRequestError.ResponseEnded);
        }));
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { Nodes = [A.Uri.AbsoluteUri, B.Uri.AbsoluteUri] });

        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(
            () => client.KeyConnection.SendIdempotentAsync(write, CancellationToken.None));

        Assert.Equal((1, OperationOutcome.Unknown), (writeCount, failure.Outcome));
    }

    [Fact]
    public async Task Node_is_reported_as_slow_as_soon_as_the_caller_gives_up()
    {
        var slow = new List<NodeAddress>();
        var response = new TaskCompletionSource<HttpResponseMessage>();
        var sender = new LimitedWriteSender((_, _, _) => response.Task, slow.Add, TimeSpan.FromSeconds(10), _time);
        var attempt = sender.SendAsync(Write(), A, CancellationToken.None);

        await _call.CancelAsync();

        Assert.Equal([A], slow);
        Assert.False(attempt.IsCompleted);
    }

    public void Dispose() => _call.Dispose();

    private KeyRequest Write(int? deadlineMs = null)
    {
        var callTime = deadlineMs is { } ms ? TimeSpan.FromMilliseconds(ms) : TimeSpan.MaxValue;
        return KeyRequest.Overwrite("key", ValueJson.Serialize(1, ApiJson.Options), quorum: null, ValueExpiry.Never) with
        {
            Limit = new(TimeSpan.FromSeconds(2.5), callTime, _time, _call.Token),
            StartedAt = _time.GetTimestamp(),
        };
    }

    private async Task SendAsync(KeyRequest request, NodeAddress node) =>
        (await _sender.SendAsync(request, node, CancellationToken.None)).Dispose();

    private Task<HttpResponseMessage> RespondAsync(KeyRequest request, NodeAddress node, CancellationToken cancellationToken)
    {
        _sent.Add($"{request.Method} {request.NotAfterMs?.ToString(CultureInfo.InvariantCulture)}");
        var response = new HttpResponseMessage(HttpStatusCode.OK);
        if (_clusterTime is not null && request.AsksForClusterTime)
        {
            response.Headers.Add(KeyApi.ClusterTimeHeader, _clusterTime);
        }

        return Task.FromResult(response);
    }
}
