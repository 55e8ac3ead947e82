using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>A write or delete that appeared in the nodes' request events.</summary>
/// <param name="Key">The key.</param>
/// <param name="NodeId">The node that coordinated it.</param>
/// <param name="At">When the request started.</param>
/// <param name="Siblings">The number of values that the key had after the request; 0 if none remained.</param>
public sealed record KeyWrite(string Key, string NodeId, DateTimeOffset At, int Siblings)
{
    /// <summary>Returns the latest write of each key in a set of request traces.</summary>
    public static IReadOnlyList<KeyWrite> LatestOf(IEnumerable<RequestTrace> traces) =>
    [
        .. traces.Select(Of).OfType<KeyWrite>()
            .GroupBy(write => write.Key, StringComparer.Ordinal)
            .Select(writes => writes.MaxBy(write => write.At)!),
    ];

    /// <summary>Returns the write that a request made; null if the request wrote nothing, or its outcome is unknown.</summary>
    public static KeyWrite? Of(RequestTrace trace)
    {
        ArgumentNullException.ThrowIfNull(trace);
        // Use the trace's last report, which is the coordinator's if that has arrived.
        var request = trace.NodeReports[^1].Request;
        return request.Status switch
        {
            RequestStatus.Deleted => new(request.Key, request.Coordinator, request.At, request.Siblings),
            RequestStatus.Created or RequestStatus.Written =>
                new(request.Key, request.Coordinator, request.At, Math.Max(1, request.Siblings)),
            _ => null,
        };
    }
}
