using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>
/// The layout of a request's calls as bars on a time axis, measured by the clock of the node that received the request. Clocks differ
/// between nodes, so if the request was forwarded, the coordinator's bar is centered within the bar of the forwarding call.
/// </summary>
public sealed class TraceWaterfall
{
    // The ratio of a trace's total duration to its response time above which the trace counts as having a long tail of background calls.
    // The bars of the calls before the response are then too narrow to read.
    private const double LongTailToResponseTimeRatio = 8;
    private const double ZoomedAxisToResponseTimeRatio = 1.35;
    private const double AxisPaddingFactor = 1.03;

    private List<WaterfallRow> _rows = [];

    private TraceWaterfall()
    {
    }

    /// <summary>The rows from top to bottom, each after its parent.</summary>
    public IReadOnlyList<WaterfallRow> Rows => _rows;

    /// <summary>The scale of the waterfall chart's time axis, in milliseconds.</summary>
    public ChartScale Scale { get; private set; } = ChartScale.FromZero(1);

    /// <summary>When the response was sent, in milliseconds after the request started.</summary>
    public double ResponseSentAtMs { get; private set; }

    /// <summary>When the quorum was reached, in milliseconds; null if that is unknown or never happened.</summary>
    public double? QuorumReachedAtMs { get; private set; }

    /// <summary>When the last finished call ended, in milliseconds.</summary>
    public double EndMs { get; private set; }

    /// <summary>Whether the waterfall combines two nodes' reports, so that the coordinator's start time is an estimate.</summary>
    public bool IsCoordinatorStartEstimated { get; private set; }

    /// <summary>Whether some calls ended so long after the response that the full axis makes the earlier calls unreadable.</summary>
    public bool HasCallsLongAfterResponse => EndMs > ResponseSentAtMs * LongTailToResponseTimeRatio;

    /// <summary>Computes the layout of a trace.</summary>
    /// <param name="untilResponse">Whether the axis ends shortly after the response, which cuts off later calls.</param>
    public static TraceWaterfall Of(RequestTrace trace, bool untilResponse = false)
    {
        var waterfall = new TraceWaterfall { ResponseSentAtMs = trace.Request.DurationMs };
        if (trace.Request.Rows is null)
        {
            waterfall.AddRowsForNodeReport(trace, 0, 0, 0);
        }
        else
        {
            waterfall.AddRowsForKeyOperations(trace);
        }

        var critical = CriticalPath.FindRowIndexes(waterfall._rows);
        waterfall._rows = [.. waterfall._rows.Select((row, at) => row with { IsOnCriticalPath = critical.Contains(at) })];
        waterfall.EndMs = waterfall._rows.Max(row => row.EndMs ?? row.StartMs);
        var shown = untilResponse ? Math.Min(waterfall.EndMs, waterfall.ResponseSentAtMs * ZoomedAxisToResponseTimeRatio) : waterfall.EndMs;
        waterfall.Scale = ChartScale.FromZeroToExactMax(Math.Max(shown * AxisPaddingFactor, 0.001), 3);
        return waterfall;
    }

    /// <summary>Adds a row for the request, and below it the rows of each key operation.</summary>
    private void AddRowsForKeyOperations(RequestTrace trace)
    {
        var request = trace.Request;
        _rows.Add(new() { NodeId = trace.NodeId, NestingLevel = 0, StartMs = 0, EndMs = request.DurationMs, NodeRequestEvent = request });
        foreach (var operation in trace.SplitByKeyOperation())
        {
            var first = _rows.Count;
            AddRowsForNodeReport(operation, 0, Math.Max(0, (operation.At - trace.At).TotalMilliseconds), 1);
            _rows[first] = _rows[first] with { IsKeyOperation = true };
        }

        // Each operation has a quorum of its own, so the chart marks none.
        QuorumReachedAtMs = null;
    }

    private void AddRowsForNodeReport(RequestTrace trace, int index, double offsetMs, int level)
    {
        var (nodeId, request) = trace.NodeReports[index];
        _rows.Add(new WaterfallRow
        {
            NodeId = nodeId,
            NestingLevel = level,
            StartMs = offsetMs,
            EndMs = offsetMs + request.DurationMs,
            NodeRequestEvent = request,
        });
        if (request.Coordinator == nodeId && request.QuorumMs is { } quorum)
        {
            QuorumReachedAtMs = offsetMs + quorum;
        }

        if (request.QueuedMs is { } queuedMs)
        {
            _rows.Add(new() { NodeId = nodeId, NestingLevel = level + 1, StartMs = offsetMs, EndMs = offsetMs + queuedMs });
        }

        // Find the forwarding call under which the coordinator's part of the trace is displayed. The node may have forwarded the request
        // several times, so choose the last call that could have delivered it.
        var next = index + 1 < trace.NodeReports.Length ? trace.NodeReports[index + 1] : null;
        var forwards = request.Calls.Where(call => call.Kind == RequestCallKind.Coordinate && call.NodeId == next?.NodeId).ToList();
        var deliveringCall = forwards.FindLast(call => call.Outcome is null or RequestCallOutcome.Ok) ?? forwards.LastOrDefault();
        foreach (var call in request.Calls)
        {
            var start = offsetMs + call.StartMs;
            var end = start + call.DurationMs;
            _rows.Add(new WaterfallRow
            {
                NodeId = call.NodeId,
                NestingLevel = level + 1,
                StartMs = start,
                EndMs = end,
                Call = call,
                EndedAfterResponse = (end ?? double.MaxValue) > ResponseSentAtMs,
            });
            if (ReferenceEquals(call, deliveringCall))
            {
                IsCoordinatorStartEstimated = true;
                var partMs = next!.Request.DurationMs;
                var oneWayMs = Math.Max(0, ((call.DurationMs ?? partMs) - partMs) / 2);
                AddRowsForNodeReport(trace, index + 1, start + oneWayMs, level + 2);
            }
        }
    }
}

/// <summary>A span in the waterfall: one node's handling of the request, its wait in a queue, or one call to a node.</summary>
public sealed record WaterfallRow
{
    /// <summary>The node that handled the request, or the target of the call.</summary>
    public required string NodeId { get; init; }

    /// <summary>The nesting level. The row's parent is the nearest row above it with a lower level.</summary>
    public required int NestingLevel { get; init; }

    /// <summary>The span's start, in milliseconds after the request started.</summary>
    public required double StartMs { get; init; }

    /// <summary>The span's end, in milliseconds; null if the call was still pending when the node reported it.</summary>
    public required double? EndMs { get; init; }

    /// <summary>The node's report of the request; null if this row is a call or a wait.</summary>
    public RequestEvent? NodeRequestEvent { get; init; }

    /// <summary>The call; null if this row is a node's handling of the request, or a wait.</summary>
    public RequestCall? Call { get; init; }

    /// <summary>Whether this row is one of several key operations of the request.</summary>
    public bool IsKeyOperation { get; init; }

    /// <summary>Whether this row is the wait behind earlier linearizable operations on the key.</summary>
    public bool IsQueueWait => Call is null && NodeRequestEvent is null;

    /// <summary>Whether the call ended after the client got its response.</summary>
    public bool EndedAfterResponse { get; init; }

    /// <summary>Whether the span is on the critical path.</summary>
    public bool IsOnCriticalPath { get; init; }
}
