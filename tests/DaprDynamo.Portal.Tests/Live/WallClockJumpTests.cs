using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

/// <summary>Tests the activity log when the system clock jumps forward or back.</summary>
public sealed class WallClockJumpTests
{
    private readonly SettableClock _time = new();

    [Fact]
    public void Activity_history_is_kept_when_the_clock_jumps_forward_from_1970()
    {
        _time.Now = DateTimeOffset.UnixEpoch;
        var log = new ActivityLog(_time);
        AddSamples(log, seconds: 30);
        _time.Now = TestRequests.Start;
        AddSamples(log, seconds: 600);

        var steps = log.Read(null, _time.Now).Steps;

        Assert.Equal(ActivityLog.StepDuration, steps[1].At - steps[0].At);
        Assert.InRange(steps.Count(step => step.Nodes.Count > 0), 620 / 5, 640 / 5);
    }

    [Fact]
    public void Activity_history_continues_after_the_clock_is_set_back()
    {
        var log = new ActivityLog(_time);
        AddSamples(log, seconds: 60);
        _time.Now -= TimeSpan.FromHours(1);
        AddSamples(log, seconds: 60);

        Assert.InRange(log.Read(null, _time.Now).Steps.Count(step => step.Nodes.Count > 0), 110 / 5, 130 / 5);
    }

    [Fact]
    public void Machine_sleep_leaves_a_gap_in_the_activity_history()
    {
        var log = new ActivityLog(_time);
        AddSamples(log, seconds: 60);
        _time.Now += TimeSpan.FromHours(8);
        AddSamples(log, seconds: 60);

        Assert.InRange(log.Read(null, _time.Now).Steps.Count(step => step.Nodes.Count > 0), 50 / 5, 70 / 5);
    }

    private void AddSamples(ActivityLog log, int seconds)
    {
        for (var second = 0; second < seconds; second += 2)
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            log.Add("node-1", TestStats.Of(_time.Uptime.TotalSeconds), _time.Now);
        }
    }
}
