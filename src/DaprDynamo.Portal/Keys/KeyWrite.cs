using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>A write or delete that appeared in the nodes' request events.</summary>
/// <param name="NodeId">The node that coordinated it.</param>
/// <param name="At">When the request started.</param>
/// <param name="Siblings">The number of values that the key had after the request; 0 if none remained.</param>
public sealed record KeyWrite(string Key, string NodeId, DateTimeOffset At, int Siblings)
{
    /// <summary>Returns the latest write of each of the most recently written keys, newest first.</summary>
    /// <param name="traces">The traces, in the order in which they reached the portal.</param>
    /// <param name="maxKeys">The maximum number of keys.</param>
    public static IReadOnlyList<KeyWrite> LatestOf(IReadOnlyList<RequestTrace> traces, int maxKeys)
    {
        // Nodes report their traces in batches, so the newest writes are near the end of the list but not in order.
        const int MaxComparedWrites = 500;
        var writes = Enumerable.Range(1, traces.Count).SelectMany(fromEnd => WritesOf(traces[^fromEnd]))
            .Where(static write => write.Key != KeyHiding.HiddenKey);
        return
        [
            .. writes.Take(MaxComparedWrites).OrderByDescending(write => write.At).DistinctBy(write => write.Key, StringComparer.Ordinal)
                .Take(maxKeys),
        ];
    }

    // A transaction's event names its anchor, which it may have deleted or only checked.
    private static IEnumerable<KeyWrite> WritesOf(RequestTrace trace) =>
        trace.Request is { IsTransaction: true, Status: RequestStatus.Written, Transaction.Keys: { } keys }
            ? keys.Where(static listed => listed.Verb is "put" or "patch" or "delete")
                .Select(listed => new KeyWrite(listed.Key, trace.NodeId, trace.At, Siblings: listed.Verb == "delete" ? 0 : 1))
            : OperationsOf(trace).Select(Of).OfType<KeyWrite>();

    /// <summary>Returns the write that an operation made; null if it wrote nothing, or its outcome is unknown.</summary>
    private static KeyWrite? Of(RequestEvent operation) => operation.Status switch
    {
        RequestStatus.Deleted => new(operation.Key, operation.Coordinator, operation.At, operation.Siblings),
        RequestStatus.Created or RequestStatus.Written =>
            new(operation.Key, operation.Coordinator, operation.At, Math.Max(1, operation.Siblings)),
        _ => null,
    };

    // The second report of a forwarded request is the coordinator's, which knows the number of siblings.
    private static IReadOnlyList<RequestEvent> OperationsOf(RequestTrace trace) =>
        trace is { NodeReports: [_, var coordinator], Request.Rows: null } ? [coordinator.Request] : trace.KeyOperations;
}
