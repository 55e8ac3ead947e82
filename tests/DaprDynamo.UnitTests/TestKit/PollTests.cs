using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.TestKit;

public sealed class PollTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<bool> _never = new();
    private int _polls;

    [Fact]
    public async Task Wait_fails_with_its_explanation_if_the_condition_hangs()
    {
        var waiting = Poll.UntilAsync(async () => await _never.Task, () => "the state", time: _time);

        _time.Advance(TestTimeout.Max);

        Assert.Equal("Timed out after 60 s: the state", (await Assert.ThrowsAsync<TimeoutException>(() => waiting)).Message);
    }

    [Fact]
    public Task Wait_outlasts_the_timeout_while_it_makes_progress() => Poll.UntilAsync(IsSixthSlowPoll, () => "", () => _polls, _time);

    [Fact]
    public Task Wait_fails_if_its_progress_only_repeats_earlier_values() =>
        Assert.ThrowsAsync<TimeoutException>(() => Poll.UntilAsync(IsSixthSlowPoll, () => "", () => _polls % 2, _time));

    [Fact]
    public async Task Timeout_of_a_wait_is_distinct_from_a_timeout_inside_the_task()
    {
        var failed = Task.FromException(new TimeoutException("inner"));

        var outer = await Assert.ThrowsAsync<TimeoutException>(() => _never.Task.WithTimeoutAsync(() => "outer", TimeSpan.Zero));
        var inner = await Assert.ThrowsAsync<TimeoutException>(() => failed.WithTimeoutAsync(() => "outer"));

        Assert.Equal(("Timed out after 0 s: outer", "inner"), (outer.Message, inner.Message));
    }

    private bool IsSixthSlowPoll()
    {
        _time.Advance(TestTimeout.Max / 2);
        return ++_polls == 6;
    }
}
