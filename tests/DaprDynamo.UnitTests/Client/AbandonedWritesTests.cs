using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Which calls wait for an earlier one that may still take effect. A call that need not wait is sent synchronously.</summary>
public sealed class AbandonedWritesTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();
    private readonly HeldRequests _nodes = new();
    private readonly DaprDynamoClient _client;

    public AbandonedWritesTests() =>
        _client = new(new HttpClient(_nodes), LongTimeouts.Client with { BaseAddress = new("http://a") }, _time);

    private IEnumerable<string> SentKeys => _nodes.Received.Select(static request => request.Key);

    [Fact]
    public void Writes_of_one_key_run_concurrently_while_their_callers_wait()
    {
        _ = _client.OverwriteAsync("a", 1);
        _ = _client.DeleteAsync("a");

        Assert.Equal(["a", "a"], SentKeys);
    }

    [Fact]
    public async Task Only_writes_of_the_abandoned_key_wait_and_only_until_the_limit()
    {
        Cancel(stop => _client.DeleteAsync("a", cancellationToken: stop));

        _ = _client.OverwriteAsync("a", 1);
        _ = _client.OverwriteAsync("b", 1);
        _ = _client.GetAsync<int>("a");
        _time.Advance(AbandonedWrites.DefaultAttemptTime - TimeSpan.FromMilliseconds(1));

        Assert.Equal(["a", "b", "a"], SentKeys);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Contains("overwrite", (await _nodes.WaitForAsync(4)).Uri.Query, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_waits_for_the_response_of_every_abandoned_write_of_its_key()
    {
        using var stop = new CancellationTokenSource();
        _ = _client.OverwriteAsync("a", 1, cancellationToken: stop.Token);
        _ = _client.OverwriteAsync("a", 2, cancellationToken: stop.Token);
        await stop.CancelAsync();
        _ = _client.DeleteAsync("a");

        _nodes.Received[1].Succeed();
        await WaitForUnsettledAsync(1);
        Assert.Equal(2, _nodes.Received.Count);
        _nodes.Received[0].Fail(503, ProblemTypes.Overloaded);

        await _nodes.WaitForAsync(3);
        await WaitForUnsettledAsync(0);
    }

    [Fact]
    public async Task Write_that_is_cancelled_while_it_waits_is_never_sent()
    {
        Cancel(stop => _client.OverwriteAsync("a", 1, cancellationToken: stop));
        Cancel(stop => _client.OverwriteAsync("a", 2, cancellationToken: stop));
        var last = _client.DeleteAsync("a");

        _time.Advance(AbandonedWrites.DefaultAttemptTime);

        (await _nodes.WaitForAsync(2)).Succeed();
        Assert.True(await last.WithTimeoutAsync());
        Assert.Equal(2, _nodes.Received.Count);
    }

    [Theory]
    [InlineData(504, ProblemTypes.QuorumNotReached, 1)]
    [InlineData(503, ProblemTypes.Overloaded, 2)]
    public async Task Failed_write_delays_the_next_one_only_if_its_outcome_is_unknown(int status, string type, int sentCount)
    {
        var first = _client.DeleteAsync("a");
        _nodes.Received[0].Fail(status, type);
        await Assert.ThrowsAnyAsync<DaprDynamoException>(() => first);

        _ = _client.OverwriteAsync("a", 1);

        Assert.Equal(sentCount, _nodes.Received.Count);
    }

    [Fact]
    public async Task Write_of_a_batch_with_an_unknown_outcome_delays_only_its_own_key()
    {
        var batch = new KeyBatch();
        batch.Delete("a");
        batch.Delete("b");
        var sending = _client.BatchAsync(batch);
        _nodes.Received[0].Succeed($$"""{"results":[{"status":504,"type":"{{ProblemTypes.QuorumNotReached}}"},{"status":200}]}""");
        await Assert.ThrowsAsync<DaprDynamoException>(() => sending);

        _ = _client.OverwriteAsync("a", 1);
        _ = _client.OverwriteAsync("b", 1);

        Assert.Equal(["", "b"], SentKeys);
    }

    [Fact]
    public async Task Retry_with_a_result_settles_the_earlier_attempts_of_an_idempotent_write()
    {
        var write = _client.OverwriteAsync("a", 1);
        _nodes.Received[0].Response.SetResult(new(System.Net.HttpStatusCode.BadGateway) { Content = new StringContent("") });
        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
                return _nodes.Received.Count == 2;
            },
            () => "The write was not retried.");
        _nodes.Received[1].Succeed();
        await write;

        _ = _client.DeleteAsync("a");

        Assert.Equal(3, _nodes.Received.Count);
    }

    [Fact]
    public void Renewal_waits_for_no_other_renewal()
    {
        Cancel(stop => _client.RenewAsync<int>("a", Hour, cancellationToken: stop));
        Cancel(stop => _client.DeleteAsync("b", cancellationToken: stop));

        _ = _client.OverwriteAsync("a", 1);
        _ = _client.RenewAsync<int>("a", Hour);
        _ = _client.RenewAsync<int>("b", Hour);

        Assert.Equal(["a", "b", "a"], SentKeys);
        Assert.Contains("ttl", _nodes.Received[2].Uri.Query, StringComparison.Ordinal);
    }

    [Fact]
    public void Delete_by_prefix_is_ordered_with_the_writes_of_its_keys()
    {
        Cancel(stop => _client.DeleteAllAsync("a", cancellationToken: stop));
        Cancel(stop => _client.OverwriteAsync("b1", 1, cancellationToken: stop));

        _ = _client.OverwriteAsync("a1", 1);
        _ = _client.DeleteAllAsync("ab");
        _ = _client.DeleteAllAsync("b");
        _ = _client.OverwriteAsync("c1", 1);

        Assert.Equal(["", "b1", "c1"], SentKeys);
    }

    public void Dispose() => _nodes.Dispose();

    /// <summary>Does not await the call, because a caller need not either.</summary>
    private static void Cancel(Func<CancellationToken, Task> call)
    {
        using var stop = new CancellationTokenSource();
        _ = call(stop.Token);
        stop.Cancel();
    }

    private Task WaitForUnsettledAsync(int count) => Poll.UntilAsync(
        () => _client.KeyConnection.AbandonedWrites.UnsettledCount == count, () => $"The number of unsettled calls is not {count}.");
}
