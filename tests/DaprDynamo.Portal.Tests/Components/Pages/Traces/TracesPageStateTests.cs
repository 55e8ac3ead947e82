using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.WebUtilities;
using Xunit;
using static DaprDynamo.TestKit.Traces.TestRequests;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TracesPageStateTests
{
    [Fact]
    public void Filter_order_and_open_trace_survive_a_round_trip_through_the_URL()
    {
        var state = new TracesPageState
        {
            Filter = new() { Key = "ä & b", HedgedOnly = true },
            Order = TraceOrder.Slowest,
            OpenTraceReference = "abc.node-1.7",
        };
        Assert.Equal("traces?key=%C3%A4%20%26%20b&hedged=1&sort=slowest&trace=abc.node-1.7", state.ToString());
        var query = QueryHelpers.ParseQuery(state.ToString()["traces".Length..]);
        Assert.Equal(state, TracesPageState.Of(name => query.TryGetValue(name, out var value) ? value.ToString() : null));
        Assert.Equal("traces", new TracesPageState().ToString());
    }

    [Fact]
    public void Requests_that_share_a_trace_ID_can_each_be_linked_to_separately()
    {
        var log = new TraceLog();
        log.Add(
            "node-1",
            [
                Put(1) with { Sequence = 1 },
                Put(1) with { Sequence = 2, Key = "second" },
                Put(1) with { Sequence = 3, TraceId = null, Key = "without" },
            ]);
        foreach (var trace in log.Read(static _ => true))
        {
            Assert.Same(trace, TraceReference.Find(log.Current, TraceReference.Format(trace)));
        }

        Assert.Equal("Cart/7", TraceReference.Find(log.Current, TraceId)!.Request.Key);
        Assert.Null(TraceReference.Find(log.Current, $"{TraceId}.node-2.1"));
    }

    [Fact]
    public void Link_to_a_trace_still_resolves_after_the_coordinator_span_is_merged_into_it()
    {
        var forwarder = Forwarded().NodeReports[0];
        var coordinator = Forwarded().NodeReports[1];
        var log = new TraceLog();
        log.Add(forwarder.NodeId, [forwarder.Request with { Sequence = 5 }]);
        var reference = TraceReference.Format(log.Find(TraceId)[0]);
        log.Add(coordinator.NodeId, [coordinator.Request with { Sequence = 8 }]);
        Assert.Equal(2, TraceReference.Find(log.Current, reference)!.NodeReports.Length);
    }

    [Theory]
    [InlineData(TraceOrder.Latest, new double[] { 2, 9, 5 })]
    [InlineData(TraceOrder.Earliest, new double[] { 5, 9, 2 })]
    [InlineData(TraceOrder.Slowest, new double[] { 9, 5, 2 })]
    [InlineData(TraceOrder.Fastest, new double[] { 2, 5, 9 })]
    public void Traces_are_sorted_by_time_or_duration(TraceOrder order, double[] durations)
    {
        RequestTrace[] latestFirst = [Trace(("node-1", Put(2))), Trace(("node-1", Put(9))), Trace(("node-1", Put(5)))];
        Assert.Equal(durations, order.Sort(latestFirst).Select(trace => trace.Request.DurationMs));
    }

    [Fact]
    public void Scatter_plot_drops_overlapping_points_but_no_failure()
    {
        RequestTrace At(double seconds, double ms, bool isFailure = false) =>
            Trace(("node-1", Put(ms) with { At = Start.AddSeconds(seconds), IsFailure = isFailure }));
        RequestTrace[] latestFirst = [At(900, 1), At(0.02, 1), At(0.01, 1, isFailure: true), At(0, 1.01)];
        var isInFreeCell = ScatterPoints.CreateOverlapFilter(TimeSpan.FromSeconds(900));
        Assert.Equal([latestFirst[0], latestFirst[1], latestFirst[2]], latestFirst.Where(isInFreeCell).ToList());
        Assert.Equal(3 * ScatterPoints.ArrayElementsPerPoint, ScatterPoints.Encode(latestFirst.Take(3)).Length);
    }
}
