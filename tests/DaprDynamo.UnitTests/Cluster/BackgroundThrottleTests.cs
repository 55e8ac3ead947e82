using DaprDynamo.Cluster.Scheduling;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class BackgroundThrottleTests
{
    [Theory]
    [InlineData(new[] { 1, 1, 1 }, 1)]
    [InlineData(new[] { 1, 1, 100 }, 100)]
    [InlineData(new[] { 1, 100, 1, 100 }, 100)]
    [InlineData(new[] { 1, 100, 100 }, 800)]
    [InlineData(new[] { 1, 100, 100, 1 }, 1)]
    [InlineData(new[] { 1, 1000, 1000 }, 2000)]
    public void Pause_exceeds_the_step_only_after_two_slow_steps_in_a_row(int[] stepsMs, int pauseMs)
    {
        var throttle = new BackgroundThrottle(TimeProvider.System);

        var pauses = Array.ConvertAll(stepsMs, stepMs => throttle.ComputePause(TimeSpan.FromMilliseconds(stepMs)));

        Assert.Equal(TimeSpan.FromMilliseconds(pauseMs), pauses[^1]);
    }
}
