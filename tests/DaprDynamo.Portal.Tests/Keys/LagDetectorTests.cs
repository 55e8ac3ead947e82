using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class LagDetectorTests
{
    /// <summary>Samples are half a second apart. In the expected states, L means live and B means behind.</summary>
    [Theory]
    [InlineData(new[] { 50, 120, 0, 199, 60 }, 1500, "LLLLL")]
    [InlineData(new[] { 1, 900, 0, 0, 0, 0 }, 0, "LBBBBL")]
    [InlineData(new[] { 210, 150, 150, 150, 150, 210, 50, 50, 50, 50 }, 500, "BBBBBBBBBL")]
    [InlineData(new[] { 1 }, 2100, "B")]
    public void Bursts_and_long_waits_are_behind_and_the_state_does_not_flicker(int[] waitingCounts, int waitMs, string expected)
    {
        var lag = new LagDetector();
        var states = "";
        foreach (var (index, count) in waitingCounts.Index())
        {
            lag.Record(count, TimeSpan.FromMilliseconds(waitMs), TimeSpan.FromMilliseconds(500 * index));
            states += lag.IsBehind ? "B" : "L";
        }

        Assert.Equal(expected, states);
    }
}
