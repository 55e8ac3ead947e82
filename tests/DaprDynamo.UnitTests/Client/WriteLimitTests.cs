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
    private readonly HeldRequests _nodes = new();
    private readonly DaprDynamoClient _client;

    public WriteLimitTests() =>
        _client = new(new HttpClient(_nodes), LongTimeouts.Client with { BaseAddress = A.Uri, CombineRequests = true }, _time);

    [Theory]
    [InlineData(null, 1_002_400)]
    [InlineData(60_000, 1_002_400)]
    [InlineData(2_000, 1_001_900)]
    [InlineData(100, 1_000_090)]
    public async Task First_write_asks_for_the_time_and_its_limit_ends_before_the_deadline(int? deadlineMs, long expected)
    {
        Assert.Equal(expected, await LimitOfAsync(WriteAsync(deadlineMs)));
        Assert.Equal(1, _nodes.ProbeCount);
    }

    [Fact]
    public async Task Write_needs_no_extra_request_until_the_time_is_old()
    {
        Assert.Null(await LimitOfAsync(_client.GetAsync<int>("key")));
        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal((1_009_400, 0), (await LimitOfAsync(WriteAsync()), _nodes.ProbeCount));

        _time.Advance(ClusterClock.MaxReportAge);

        Assert.Equal((1_002_400, 1), (await LimitOfAsync(WriteAsync()), _nodes.ProbeCount));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(KeyApi.ClusterTimeUnknown)]
    [InlineData("-5")]
    public async Task Node_that_reports_no_time_is_asked_once_and_gets_no_limit(string? clusterTime)
    {
        _nodes.ClusterTime = clusterTime;

        Assert.Equal((null, null, 1), (await LimitOfAsync(WriteAsync()), await LimitOfAsync(WriteAsync()), _nodes.ProbeCount));
    }

    [Theory]
    [InlineData(401)]
    [InlineData(429)]
    [InlineData(503)]
    public async Task Error_of_a_proxy_does_not_lift_the_limit_of_the_next_write(int status)
    {
        _nodes.ClusterTime = null;
        var read = _client.GetAsync<int>("key");
        (await _nodes.WaitForAsync(1)).Fail(status, ProblemTypes.Unreachable);
        await Assert.ThrowsAnyAsync<DaprDynamoException>(() => read.WithTimeoutAsync());
        _nodes.ClusterTime = "1000000";

        Assert.Equal(1_002_400, await LimitOfAsync(WriteAsync()));
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public async Task Write_is_not_sent_if_a_proxy_cannot_pass_on_its_request_for_the_time(int status)
    {
        (_nodes.ClusterTime, _nodes.ProbeStatus) = (null, status);

        var delete = _client.DeleteAsync("key");

        await Poll.UntilAsync(() => delete.IsCompleted || _nodes.Received.Count > 0, () => "The delete is waiting.");
        Assert.Empty(_nodes.Received);
        var failure = await Assert.ThrowsAnyAsync<DaprDynamoException>(() => delete);
        Assert.Equal((OperationOutcome.NotApplied, status), (failure.Outcome, (int?)failure.Status));
    }

    [Fact]
    public async Task Limit_follows_the_clock_of_the_node_until_it_knows_the_cluster_time()
    {
        (_nodes.ClusterTime, _nodes.NodeTime) = (KeyApi.ClusterTimeUnknown, "7000000");
        Assert.Equal(7_002_400, await LimitOfAsync(_client.DeleteAsync("key")));

        (_nodes.ClusterTime, _nodes.NodeTime) = ("1000000", null);
        await LimitOfAsync(_client.GetAsync<int>("key"));

        Assert.Equal((1_002_400, 1), (await LimitOfAsync(_client.DeleteAsync("key")), _nodes.ProbeCount));
    }

    [Fact]
    public async Task Deletes_and_renewals_have_a_limit_like_other_writes()
    {
        Assert.Equal(1_002_400, await LimitOfAsync(_client.DeleteAsync("key")));
        Assert.Equal(1_002_400, await LimitOfAsync(_client.RenewAsync<int>("key", TimeSpan.FromHours(1))));
        Assert.Equal(1_002_400, await LimitOfAsync(WriteAsync()));
    }

    [Theory]
    [InlineData("5000000", 5_000_000L)]
    [InlineData(KeyApi.ClusterTimeUnknown, null)]
    [InlineData(null, 1_000_000L)]
    public void Response_of_one_node_changes_only_the_time_for_that_node(string? clusterTime, long? atThatNode)
    {
        var clock = new ClusterClock(_time);
        Record(B, "1000000");

        Record(A, clusterTime);

        Assert.Equal((atThatNode, 1_000_000), (clock.EstimateMs(A), clock.EstimateMs(B)));

        void Record(NodeAddress node, string? time)
        {
            using var response = new HttpResponseMessage();
            response.Headers.Add(KeyApi.ClusterTimeHeader, time is null ? [] : [time]);
            clock.Record(node, response);
        }
    }

    [Fact]
    public async Task Combined_batch_has_the_earliest_limit_of_its_writes()
    {
        var first = WriteAsync();
        _ = Task.WhenAll(WriteAsync(), WriteAsync(deadlineMs: 2_000), WriteAsync());

        await LimitOfAsync(first);

        Assert.Equal(1_001_900, (await _nodes.WaitForAsync(2)).NotAfterMs);
    }

    [Fact]
    public async Task Attempt_after_a_late_one_may_use_the_rest_of_the_timeout()
    {
        var write = WriteAsync();
        var late = await _nodes.WaitForAsync(1);
        _nodes.ClusterTime = "1003000";
        _time.Advance(TimeSpan.FromSeconds(3));

        late.Fail(503, ProblemTypes.TooLate);

        var retry = await _nodes.WaitForAsync(2);
        Assert.Equal(1_000_000 + LongTimeouts.ClientTimeoutMs - 100, retry.NotAfterMs);
        retry.Succeed();
        await write.WithTimeoutAsync();
    }

    [Fact]
    public async Task Write_whose_request_for_the_time_fails_is_not_applied()
    {
        using var http = new HttpClient(
            new InterceptingHandler((_, _) => Task.FromResult(ScriptedNodes.LoseResponse())) { InterceptsTimeProbes = true });
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = A.Uri }, _time);

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.DeleteAsync("key"));

        Assert.Equal(OperationOutcome.NotApplied, failure.Outcome);
    }

    public void Dispose() => _nodes.Dispose();

    private Task<KeyResponse> WriteAsync(int? deadlineMs = null)
    {
        var write = KeyRequest.Overwrite("key", ValueJson.For(ApiJson.Options).Serialize(1), quorum: null, ValueExpiry.Never);
        var deadline = deadlineMs is { } ms ? _time.GetUtcNow().AddMilliseconds(ms) : (DateTimeOffset?)null;
        return _client.KeyConnection.SendIdempotentAsync(write with { Deadline = deadline }, CancellationToken.None);
    }

    /// <summary>Completes a call that has just sent its request.</summary>
    private async Task<long?> LimitOfAsync(Task call)
    {
        var request = _nodes.Received.Single(static each => !each.Response.Task.IsCompleted);
        request.Succeed();
        await call.WithTimeoutAsync();
        return request.NotAfterMs;
    }
}
