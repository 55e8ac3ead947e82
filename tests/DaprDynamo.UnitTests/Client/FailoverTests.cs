using System.Collections.Concurrent;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>
/// Tests failover and hedging when attempts at two nodes overlap. Each fake node responds only when the test completes its task.
/// </summary>
public sealed class FailoverTests
{
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(5);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<HttpResponseMessage>[] _responses = [new(), new()];
    private readonly ConcurrentDictionary<int, CancellationToken> _sent = new();

    [Fact]
    public async Task Hedged_request_is_cancelled_when_the_original_request_responds_first()
    {
        var send = SendAsync(RetrySafety.ReadOnly);
        await PassUntilAsync(() => _sent.Count == 2);
        using var first = new HttpResponseMessage(HttpStatusCode.OK);

        _responses[0].SetResult(first);

        Assert.Same(first, (await send).Response);
        Assert.Equal((false, true), (_sent[0].IsCancellationRequested, _sent[1].IsCancellationRequested));
    }

    [Fact]
    public async Task Write_outcome_is_unknown_if_one_node_rejects_it_and_another_never_responds()
    {
        _responses[1].SetResult(ScriptedNodes.Rejection());
        var send = SendAsync(RetrySafety.Idempotent);

        await PassUntilAsync(() => send.IsCompleted);

        Assert.Equal(new SendResult(Verdict.ResponseLost), await send);
    }

    [Fact]
    public async Task Failed_hedge_does_not_cancel_a_write_that_is_only_slow()
    {
        var send = SendAsync(RetrySafety.Idempotent, nodeTimeout: TimeSpan.FromMinutes(10));
        using var failure = new HttpResponseMessage(HttpStatusCode.RequestEntityTooLarge);
        _responses[1].SetResult(failure);
        var startedAt = _time.GetTimestamp();
        await PassUntilAsync(() => _sent.Count == 2 && _time.GetElapsedTime(startedAt) > NodeTimeout * 5);

        _responses[0].SetResult(new HttpResponseMessage(HttpStatusCode.OK));

        Assert.Equal(OperationOutcome.Applied, (await send).Verdict.Outcome);
    }

    [Fact]
    public async Task Rejection_of_a_slow_write_does_not_hide_the_unknown_outcome_of_its_hedge()
    {
        var send = SendAsync(RetrySafety.Idempotent, nodeTimeout: TimeSpan.FromMinutes(10));
        using var unknown = ScriptedNodes.Problem(504, ProblemTypes.QuorumNotReached);
        using var rejection = ScriptedNodes.Rejection();
        _responses[1].SetResult(unknown);
        var startedAt = _time.GetTimestamp();
        await PassUntilAsync(() => _sent.Count == 2 && _time.GetElapsedTime(startedAt) > NodeTimeout * 5);

        _responses[0].SetResult(rejection);

        Assert.Equal(OperationOutcome.Unknown, (await send).Verdict.Outcome);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Read_rejected_by_one_node_fails_without_waiting_for_another_that_is_frozen(int rejectingNode)
    {
        _responses[rejectingNode].SetResult(ScriptedNodes.Rejection());
        var send = SendAsync(RetrySafety.ReadOnly);

        await PassUntilAsync(() => send.IsCompleted);

        Assert.Equal(VerdictKind.Rejected, (await send).Verdict.Kind);
    }

    [Fact]
    public async Task Attempt_at_the_last_remaining_node_may_exceed_the_per_node_timeout()
    {
        _responses[0].SetResult(ScriptedNodes.Rejection());
        var send = SendAsync(RetrySafety.NotIdempotent);
        var startedAt = _time.GetTimestamp();
        await PassUntilAsync(() => _time.GetElapsedTime(startedAt) > NodeTimeout * 3);

        _responses[1].SetResult(new HttpResponseMessage(HttpStatusCode.OK));

        Assert.Equal(OperationOutcome.Applied, (await send).Verdict.Outcome);
    }

    private Task PassUntilAsync(Func<bool> condition) => Poll.UntilAsync(
        () =>
        {
            _time.Advance(NodeTimeout);
            return condition();
        },
        () => $"The condition is still false after {_sent.Count} attempts.");

    private Task<SendResult> SendAsync(RetrySafety safety, TimeSpan? nodeTimeout = null)
    {
        NodeAddress[] nodes = [new("n1", new Uri("http://n1")), new("n2", new Uri("http://n2"))];
        var request = new FailoverRequest(nodes, safety, attempt =>
        {
            var index = Array.IndexOf(nodes, attempt.Node);
            _sent[index] = attempt.Cancelled;
            return SendResult.OfAsync(_responses[index].Task.WaitAsync(attempt.Cancelled), attempt.Node, attempt.Cancelled);
        });
        return new Failover(nodeTimeout ?? NodeTimeout, _time)
            .SendAsync(request with { IsSingleKey = true }, CancellationToken.None, CancellationToken.None);
    }
}
