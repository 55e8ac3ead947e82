using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

public sealed class UpdateQueueTests
{
    private static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly UpdateQueue _queue;

    public UpdateQueueTests() => _queue = new(MaxTurn, _time);

    [Fact]
    public async Task Attempts_on_one_key_take_turns_and_other_keys_do_not_wait()
    {
        var (first, second, third, other) = (Start("a"), Start("a"), Start("a"), Start("b"));
        Assert.Equal((true, false, false, true), (first.HasStarted, second.HasStarted, third.HasStarted, other.HasStarted));

        first.Result.SetResult(1);
        await second.Started.Task.WithTimeoutAsync();

        Assert.False(third.HasStarted);
    }

    [Fact]
    public async Task Attempt_on_several_keys_waits_for_each_and_holds_each()
    {
        var (onA, onB) = (Start("a"), Start("b"));
        var (started, result) = (new TaskCompletionSource(), new TaskCompletionSource<int>());
        _ = _queue.RunAsync(
            ["b", "a"],
            _ =>
            {
                started.SetResult();
                return result.Task;
            },
            CancellationToken.None);
        var last = Start("a");

        onA.Result.SetResult(1);
        await onA.Call;
        Assert.Equal((false, false), (started.Task.IsCompleted, last.HasStarted));
        onB.Result.SetResult(1);
        await started.Task.WithTimeoutAsync();
        Assert.False(last.HasStarted);
        result.SetResult(1);
        await last.Started.Task.WithTimeoutAsync();
    }

    [Fact]
    public async Task Cancelled_caller_leaves_the_queue_without_starting_the_next()
    {
        using var cancellation = new CancellationTokenSource();
        var (first, cancelled, last) = (Start("a"), Start("a", cancellation.Token), Start("a"));

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.Call);
        Assert.False(last.HasStarted);

        first.Result.SetException(new InvalidOperationException());
        await last.Started.Task.WithTimeoutAsync();
        Assert.False(cancelled.HasStarted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Slow_or_failed_attempt_starts_all_that_wait(bool isSlow)
    {
        var (first, second, third) = (Start("a"), Start("a"), Start("a"));

        if (isSlow)
        {
            _time.Advance(MaxTurn);
        }
        else
        {
            first.Result.SetException(new DaprDynamoUnavailableException("No node responded."));
        }

        await Task.WhenAll(second.Started.Task, third.Started.Task).WithTimeoutAsync();
        Assert.Equal((true, false), (Start("a").HasStarted, Start("a").HasStarted));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("busy")]
    public async Task Nested_attempt_does_not_wait(string nestedKey)
    {
        Start("busy");

        var outer = _queue.RunAsync("a", () => _queue.RunAsync(nestedKey, () => Task.FromResult(7), default), default);

        Assert.Equal(7, await outer.WithTimeoutAsync());
    }

    private Attempt Start(string key, CancellationToken cancellationToken = default)
    {
        var started = new TaskCompletionSource();
        var result = new TaskCompletionSource<int>();
        return new(started, result, _queue.RunAsync(key, RunAsync, cancellationToken));

        Task<int> RunAsync()
        {
            started.SetResult();
            return result.Task;
        }
    }

    private sealed record Attempt(TaskCompletionSource Started, TaskCompletionSource<int> Result, Task<int> Call)
    {
        internal bool HasStarted => Started.Task.IsCompleted;
    }
}
