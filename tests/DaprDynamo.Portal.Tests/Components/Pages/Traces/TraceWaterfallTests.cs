using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using Xunit;
using static DaprDynamo.TestKit.Traces.TestRequests;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TraceWaterfallTests
{
    [Fact]
    public void Request_that_was_not_forwarded_has_one_row_plus_one_per_replica_call()
    {
        var request = Put(10, Call("node-2", RequestCallKind.Write, 1, 4), Call("node-3", RequestCallKind.Write, 2, 8));
        var waterfall = TraceWaterfall.Of(Trace(("node-1", request with { QuorumMs = 5 })));
        Assert.Equal(
            [("node-1", 0, 0.0, (double?)10.0), ("node-2", 1, 1.0, 5.0), ("node-3", 1, 2.0, 10.0)],
            waterfall.Rows.Select(row => (row.NodeId, row.NestingLevel, row.StartMs, row.EndMs)));
        Assert.Equal((5, 10), (waterfall.QuorumReachedAtMs, waterfall.ResponseSentAtMs));
        Assert.False(waterfall.IsCoordinatorStartEstimated);

        // The axis extends slightly beyond the last bar.
        var share = waterfall.Scale.PositionOf(10);
        Assert.InRange(share, 0.9, 1);
        Assert.Equal(share * 0.4, WidthFractionOf(waterfall, waterfall.Rows[1]), 9);
        Assert.Equal(share * 0.1, StartFractionOf(waterfall, waterfall.Rows[1]), 9);
    }

    [Fact]
    public void Waterfall_centres_the_coordinator_span_within_the_span_of_the_forwarding_call()
    {
        var waterfall = TraceWaterfall.Of(Forwarded());
        Assert.Equal(
            [
                ("node-9", 0, 0.0, (double?)10.0),
                ("node-1", 1, 0.0, 1.0),
                ("node-2", 1, 2.0, 10.0),
                ("node-2", 2, 4.0, 8.0),
                ("node-3", 3, 5.0, 7.0),
            ],
            waterfall.Rows.Select(row => (row.NodeId, row.NestingLevel, row.StartMs, row.EndMs)));
        Assert.Equal(7, waterfall.QuorumReachedAtMs);
        Assert.Equal(10, waterfall.ResponseSentAtMs);
        Assert.True(waterfall.IsCoordinatorStartEstimated);
    }

    [Fact]
    public void Coordinator_span_never_starts_before_the_forwarding_call()
    {
        var trace = Trace(
            ("node-9", Put(10, Call("node-1", RequestCallKind.Coordinate, 2, 6))),
            ("node-1", Put(7) with { IsForwarded = true }));
        Assert.Equal(2, TraceWaterfall.Of(trace).Rows[^1].StartMs);
    }

    [Fact]
    public void Waterfall_labels_hedged_calls_and_hinted_writes_as_such()
    {
        var hint = Call("node-4", RequestCallKind.Hint, 3, 2) with { ServesId = "node-3" };
        var hedge = Call("node-4", RequestCallKind.Read, 4, 1) with { IsHedge = true };
        var waterfall = TraceWaterfall.Of(Trace(("node-1", Put(6, Call("node-2", RequestCallKind.Read, 0, 5), hedge, hint))));
        Assert.True(waterfall.Rows[2].Call!.IsHedge);
        Assert.Equal("hint for node-3 stored on", RequestLabels.LabelOfCall(waterfall.Rows[3].Call!));
        Assert.Contains("was slow", RequestLabels.Explain(waterfall.Rows[2].Call!), StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_that_end_after_the_response_extend_the_time_axis()
    {
        var waterfall = TraceWaterfall.Of(
            Trace(("node-1", Put(10, Call("node-2", RequestCallKind.Read, 0, 9), Call("node-3", RequestCallKind.Repair, 12, 8)))));
        Assert.Equal([false, false, true], waterfall.Rows.Select(row => row.EndedAfterResponse));
        Assert.Equal(20, waterfall.EndMs);
        Assert.InRange(waterfall.Scale.PositionOf(10), 0.45, 0.5);
        Assert.False(waterfall.HasCallsLongAfterResponse);
    }

    [Fact]
    public void Call_without_a_response_extends_to_the_end_of_the_axis()
    {
        var waterfall = TraceWaterfall.Of(Trace(("node-1", Put(10, Call("node-2", RequestCallKind.Write, 1, null, null)))));
        var open = waterfall.Rows[1];
        Assert.Null(open.EndMs);
        Assert.True(open.EndedAfterResponse);
        Assert.Equal(1, StartFractionOf(waterfall, open) + WidthFractionOf(waterfall, open), 9);
        Assert.Equal("no response yet", RequestLabels.OfOutcome(open.Call!).Label);
    }

    [Fact]
    public void Waterfall_can_truncate_calls_that_end_long_after_the_response()
    {
        var timedOut = Call("node-3", RequestCallKind.Write, 0, 1000, RequestCallOutcome.NoAnswer);
        var trace = Trace(("node-1", Put(2, Call("node-2", RequestCallKind.Write, 0, 2), timedOut)));
        Assert.True(TraceWaterfall.Of(trace).HasCallsLongAfterResponse);
        var cut = TraceWaterfall.Of(trace, untilResponse: true);
        Assert.InRange(cut.Scale.PositionOf(2), 0.6, 0.8);
        Assert.True(cut.Rows[2].EndMs > cut.Scale.Max);
        Assert.True(cut.Rows[1].EndMs < cut.Scale.Max);
        Assert.Equal(1, WidthFractionOf(cut, cut.Rows[2]), 9);
    }

    [Fact]
    public void Request_with_zero_duration_has_a_bar_of_zero_width()
    {
        var waterfall = TraceWaterfall.Of(Trace(("node-1", Put(0))));
        Assert.Equal(0, WidthFractionOf(waterfall, Assert.Single(waterfall.Rows)));
    }

    [Fact]
    public void Coordinator_span_is_shown_even_if_the_forwarding_nodes_span_is_missing()
    {
        RequestTrace half = Trace(
            ("node-2", Put(4, Call("node-3", RequestCallKind.Write, 1, 2)) with { Coordinator = "node-2", IsForwarded = true }));
        Assert.Equal([0, 1], TraceWaterfall.Of(half).Rows.Select(row => row.NestingLevel));
    }

    private static double StartFractionOf(TraceWaterfall waterfall, WaterfallRow row) => waterfall.Scale.PositionOf(row.StartMs);

    private static double WidthFractionOf(TraceWaterfall waterfall, WaterfallRow row) =>
        waterfall.Scale.PositionOf(row.EndMs ?? double.MaxValue) - StartFractionOf(waterfall, row);
}
