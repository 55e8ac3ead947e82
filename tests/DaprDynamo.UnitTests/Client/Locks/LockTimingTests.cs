using DaprDynamo.Client.Locks;
using Xunit;

namespace DaprDynamo.UnitTests.Client.Locks;

public sealed class LockTimingTests
{
    [Theory]
    [InlineData(5, 0.83, 2.5)]
    [InlineData(30, 8.33, 25)]
    [InlineData(86_400, 25_919.33, 77_758)]
    public void Lease_is_renewed_after_a_third_of_its_duration_and_ends_before_the_key_expires(int ttl, double renewal, double deadline)
    {
        var sentAt = TimeSpan.FromSeconds(100);
        var term = new LeaseTerm(sentAt, TimeSpan.FromSeconds(ttl));

        Assert.Equal(renewal, term.TimeUntilRenewal(sentAt).TotalSeconds, precision: 2);
        Assert.Equal(deadline, term.TimeUntilDeadline(sentAt).TotalSeconds);
        Assert.False(term.IsExpired(term.Deadline - TimeSpan.FromTicks(1)));
        Assert.True(term.IsExpired(term.Deadline));
        Assert.Equal(TimeSpan.Zero, term.TimeUntilRenewal(term.Deadline));
    }

    [Fact]
    public void Ttl_is_rounded_up_to_whole_seconds() =>
        Assert.Equal(TimeSpan.FromSeconds(6), LeaseTerm.RoundTtl(TimeSpan.FromSeconds(5.001)));

    [Theory]
    [InlineData(0, 0.5, 1)]
    [InlineData(3, 0.5, 3)]
    [InlineData(3600, 0, 5)]
    [InlineData(3600, 1, 10)]
    [InlineData(null, 0.5, 8)]
    public void Long_poll_for_a_lock_waits_until_the_lock_expires_but_at_most_ten_seconds(int? expiresIn, double jitter, int seconds)
    {
        var value = new LockValue("owner", new("\"1\""), expiresIn is { } left ? TimeSpan.FromSeconds(left) : null);

        Assert.Equal(seconds, value.ComputeLongPollSeconds(jitter));
    }
}
