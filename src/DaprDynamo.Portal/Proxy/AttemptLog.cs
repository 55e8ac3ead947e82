using System.Diagnostics;
using DaprDynamo.Client.Routing;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Records the nodes to which the portal has sent one request, to name those that did not respond, and to tell the trace log whose
/// responses were not used. Dispose of it when the response has been chosen. Not thread-safe.
/// </summary>
/// <param name="traces">Null if the portal traces nothing.</param>
internal sealed class AttemptLog(TraceLog? traces) : IDisposable
{
    private readonly List<(string NodeId, Task<SendResult> Result)> _attempts = new(capacity: 1);
    private readonly Activity? _trace = Activity.Current;

    /// <summary>The node whose response is relayed; null for none.</summary>
    internal string? UsedNodeId { get; set; }

    internal Task<SendResult> Add(string nodeId, Task<SendResult> result)
    {
        _attempts.Add((nodeId, result));
        if (_attempts.Count == 2 && _trace is not null)
        {
            traces?.BeginFailover(_trace.TraceId.ToHexString());
        }

        return result;
    }

    internal List<string> ListUnresponsive() =>
    [
        .. _attempts.Where(static attempt => attempt.Result is not { IsCompletedSuccessfully: true, Result.Response: not null })
            .Select(static attempt => attempt.NodeId).Order(StringComparer.Ordinal),
    ];

    public void Dispose()
    {
        if (_trace is not null && (_attempts.Count > 1 || UsedNodeId is null))
        {
            traces?.EndFailover(_trace.TraceId.ToHexString(), _attempts.Select(static each => each.NodeId).Where(id => id != UsedNodeId));
        }
    }
}
