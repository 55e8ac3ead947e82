using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.TestKit.Traces;

/// <summary>Builds request events and traces, in the form that nodes report them.</summary>
public static class TestRequests
{
    public const string TraceId = "4bf92f3577b34da6a3ce929d0e0e4736";

    public static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    public static RequestEvent Put(double durationMs, params RequestCall[] calls) => new()
    {
        At = Start,
        TraceId = TraceId,
        Verb = "put",
        Key = "Cart/7",
        Status = RequestStatus.Written,
        IsFailure = false,
        DurationMs = durationMs,
        Coordinator = "node-1",
        IsForwarded = false,
        Needed = 2,
        Replicas = 3,
        Answered = ["node-1", "node-2"],
        Siblings = 1,
        Calls = calls,
    };

    public static RequestCall Call(
        string nodeId, RequestCallKind kind, double startMs, double? durationMs, RequestCallOutcome? outcome = RequestCallOutcome.Ok) =>
        new(nodeId, kind, null, false, startMs, durationMs, outcome, kind == RequestCallKind.Read ? 1 : null, null);

    public static RequestTrace Trace(params (string NodeId, RequestEvent Request)[] parts) =>
        new() { Id = 1, NodeReports = [.. parts.Select(part => new TracePart(part.NodeId, part.Request))] };

    /// <summary>
    /// Builds the trace of a forwarded write: node-9 received it, could not reach node-1, and forwarded it to node-2, which coordinated it.
    /// </summary>
    public static RequestTrace Forwarded() => Trace(
        (
            "node-9",
            Put(
                10,
                Call("node-1", RequestCallKind.Coordinate, 0, 1, RequestCallOutcome.Unreachable),
                Call("node-2", RequestCallKind.Coordinate, 2, 8)) with
            { Coordinator = "node-2" }),
        ("node-2", Put(4, Call("node-3", RequestCallKind.Write, 1, 2)) with { Coordinator = "node-2", IsForwarded = true, QuorumMs = 3 }));
}
