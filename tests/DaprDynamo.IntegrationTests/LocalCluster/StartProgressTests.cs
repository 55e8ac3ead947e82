using DaprDynamo.LocalCluster.Nodes;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.IntegrationTests.LocalCluster;

public sealed class StartProgressTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Startup_is_not_reported_as_stalled_while_it_makes_progress()
    {
        var progress = new StartProgress(_time);
        for (var step = 0; step < 100; step++)
        {
            _time.Advance(StartProgress.StallTimeout);
            Assert.False(progress.IsStalled($"step {step}"));
        }
    }

    [Fact]
    public void Slow_start_reports_progress_at_intervals_that_grow_to_30_seconds()
    {
        var progress = new StartProgress(_time);
        Assert.False(progress.TryClaimProgressReport());
        List<int> shownAt = [];
        for (var second = 1; second <= 180; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            if (progress.TryClaimProgressReport())
            {
                shownAt.Add(second);
            }
        }

        Assert.Equal([2, 6, 14, 30, 60, 90, 120, 150, 180], shownAt);
    }

    [Fact]
    public void Startup_is_reported_as_stalled_after_the_time_limit_without_progress()
    {
        var progress = new StartProgress(_time);
        Assert.False(progress.IsStalled("node-1 is Starting."));

        _time.Advance(StartProgress.StallTimeout);
        Assert.False(progress.IsStalled("node-1 is Starting."));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(progress.IsStalled("node-1 is Starting."));
    }
}
