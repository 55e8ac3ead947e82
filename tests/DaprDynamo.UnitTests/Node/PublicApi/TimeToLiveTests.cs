using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.PublicApi.Requests;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class TimeToLiveTests
{
    [Theory]
    [InlineData(1, 1_000)]
    [InlineData(60, 1_000)]
    [InlineData(1_200, 20_000)]
    [InlineData(315_360_000, 5_256_000_000)]
    public void Renewed_expiry_is_rounded_up_to_a_multiple_of_one_sixtieth_of_the_TTL(long seconds, long stepMs)
    {
        var nowMs = 1_800_000_000_123;
        var expiryMs = TimeToLive.RoundedExpiry(nowMs, seconds);

        Assert.InRange(expiryMs, nowMs + (seconds * 1000), nowMs + (seconds * 1000) + stepMs);
        Assert.Equal(expiryMs, TimeToLive.RoundedExpiry(expiryMs - (seconds * 1000), seconds));
        Assert.Equal(expiryMs + stepMs, TimeToLive.RoundedExpiry(expiryMs - (seconds * 1000) + 1, seconds));
    }

    [Fact]
    public void Latest_renewed_expiry_is_within_the_limit_for_absolute_expiries()
    {
        const long Seconds = KeyApi.MaxTimeToLiveSeconds;
        var justAfterStepMs = TimeToLive.RoundedExpiry(1_800_000_000_000, Seconds) - (Seconds * 1000) + 1;

        var aheadMs = TimeToLive.RoundedExpiry(justAfterStepMs, Seconds) - justAfterStepMs;

        Assert.InRange(aheadMs, Seconds * 1000, KeyApi.MaxExpiryAheadSeconds * 1000);
    }
}
