using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class RelayedErrorTrackerTests
{
    private readonly SettableClock _clock = new();
    private readonly TraceLog _traces = new(capacity: 2);

    [Fact]
    public void Error_is_traced_once_after_its_node_has_failed_to_report_it()
    {
        using var tracker = new RelayedErrorTracker(_traces, _clock);
        tracker.AwaitReport(WholeRequests.Of("list", 504));
        _traces.Add("node-1", [WholeRequests.Of("list", 200)]);
        tracker.TraceUnreportedErrors();
        Assert.DoesNotContain(_traces.Current, trace => trace.IsError);

        _clock.Advance(RelayedErrorTracker.ReportTimeout);
        tracker.TraceUnreportedErrors();
        tracker.TraceUnreportedErrors();

        Assert.Equal(RequestTrace.PortalId, Assert.Single(_traces.Current, trace => trace.IsError).NodeId);
    }

    [Fact]
    public void Error_is_not_traced_again_after_the_log_has_evicted_its_report()
    {
        using var tracker = new RelayedErrorTracker(_traces, _clock);
        tracker.AwaitReport(WholeRequests.Of("list", 504));
        _traces.Add("node-1", [WholeRequests.Of("list", 504)]);
        _traces.Add("node-1", [WholeRequests.Of("list"), WholeRequests.Of("list")]);

        _clock.Advance(RelayedErrorTracker.ReportTimeout);
        tracker.TraceUnreportedErrors();

        Assert.DoesNotContain(_traces.Current, trace => trace.IsError);
    }

    [Fact]
    public void Error_is_not_traced_again_if_its_report_arrived_first()
    {
        using var tracker = new RelayedErrorTracker(_traces, _clock);
        _traces.Add("node-1", [WholeRequests.Of("list", 504)]);
        tracker.AwaitReport(WholeRequests.Of("list", 504));

        _clock.Advance(RelayedErrorTracker.ReportTimeout);
        tracker.TraceUnreportedErrors();

        Assert.Equal("node-1", Assert.Single(_traces.Current).NodeId);
    }
}
