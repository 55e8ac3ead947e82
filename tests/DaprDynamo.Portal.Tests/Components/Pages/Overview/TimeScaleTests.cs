using DaprDynamo.Portal.Components.Pages.Overview;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class TimeScaleTests
{
    [Theory]
    [InlineData(30)]
    [InlineData(86_400)]
    public void Steps_cover_the_range_and_begin_with_about_a_second_at_most(int rangeSeconds)
    {
        var scale = new TimeScale(TimeSpan.FromSeconds(rangeSeconds));
        Assert.InRange(scale.AgeAt(1).TotalSeconds, 0.01, 1.01);
        Assert.Equal(scale.Range, scale.AgeAt(TimeScale.StepCount));
        Assert.Equal(scale.Range, scale.AgeAt(long.MaxValue));
        Assert.All([0, 1, 77, TimeScale.StepCount], step => Assert.Equal(step, scale.StepAt(scale.AgeAt(step))));
    }
}
