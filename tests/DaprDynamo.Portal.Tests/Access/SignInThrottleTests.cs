using DaprDynamo.Portal.Access;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Access;

public sealed class SignInThrottleTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SignInThrottle _throttle;

    public SignInThrottleTests() => _throttle = new SignInThrottle(_time);

    [Fact]
    public void Delay_starts_after_five_invalid_tokens_and_doubles_up_to_four_seconds()
    {
        Fail("a", times: 4);
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("a"));
        foreach (var seconds in new[] { 1, 2, 4, 4 })
        {
            Fail("a", times: 1);
            Assert.Equal(TimeSpan.FromSeconds(seconds), _throttle.GetDelay("a"));
        }
    }

    [Fact]
    public void Sign_in_delay_applies_per_IP_address_and_is_reset_by_a_valid_token()
    {
        Fail("a", times: 5);
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("b"));
        _throttle.RecordSuccess("a");
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("a"));
    }

    [Fact]
    public void Sign_in_delay_is_reset_after_an_hour_without_a_failed_attempt()
    {
        Fail("a", times: 5);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("a"));
        Fail("a", times: 4);
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("a"));
    }

    [Fact]
    public async Task Number_of_waiting_sign_ins_is_bounded()
    {
        Fail("a", times: 5);
        var waiting = Enumerable.Range(0, SignInThrottle.MaxQueuedAttemptsPerAddress)
            .Select(_ => _throttle.WaitAsync("a", "guess", CancellationToken.None)).ToList();
        Assert.DoesNotContain(waiting, token => token.IsCompleted);
        Assert.False(await _throttle.WaitAsync("a", "guess", CancellationToken.None));
        Assert.True(await _throttle.WaitAsync("b", "guess", CancellationToken.None));

        // Waiting attempts are released one at a time, so sending many guesses concurrently does not speed up guessing.
        for (var released = 1; released <= waiting.Count; released++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.True(await waiting[released - 1]);
            Assert.Equal(released, waiting.Count(token => token.IsCompleted));
        }

        Assert.False(_throttle.WaitAsync("a", "guess", CancellationToken.None).IsCompleted);
    }

    [Fact]
    public void Sign_in_throttle_evicts_the_oldest_IP_address_when_its_table_is_full()
    {
        Fail("first", times: 1);
        foreach (var other in Enumerable.Range(1, SignInThrottle.MaxTrackedAddresses - 2))
        {
            _time.Advance(TimeSpan.FromTicks(1));
            Fail($"other {other}", times: 1);
        }

        Fail("guesser", times: 5);
        _time.Advance(TimeSpan.FromTicks(1));
        Fail("one more", times: 1);
        Assert.NotEqual(TimeSpan.Zero, _throttle.GetDelay("guesser"));
        Fail("first", times: 4);
        Assert.Equal(TimeSpan.Zero, _throttle.GetDelay("first"));
    }

    private void Fail(string address, int times)
    {
        for (var i = 0; i < times; i++)
        {
            _throttle.RecordFailure(address, "guess");
        }
    }
}
