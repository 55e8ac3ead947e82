using System.Diagnostics;
using DaprDynamo.Client.Http;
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

    /// <summary>Whether a connection failed after a node may have received the request. Otherwise a node was merely silent.</summary>
    internal bool HasLostResponse => _attempts.Exists(static attempt =>
        HasFailed(attempt.Result) && attempt.Result.Result.Verdict == Verdict.ResponseLost);

    internal Task<SendResult> Add(string nodeId, Task<SendResult> result)
    {
        _attempts.Add((nodeId, result));
        if (_attempts.Count == 2 && _trace is not null)
        {
            traces?.BeginFailover(_trace.TraceId.ToHexString());
        }

        return result;
    }

    /// <summary>
    /// Returns the nodes whose connection has failed, and those that are down. A node that is merely still working at the deadline may be
    /// waiting for them, so it is named only if nothing else explains the failure.
    /// </summary>
    /// <param name="downIds">The nodes that the request may need, and that do not respond to the portal's polls.</param>
    internal List<string> ListUnresponsive(IEnumerable<string> downIds)
    {
        var idsByHasFailed = _attempts
            .Where(static attempt => attempt.Result is not { IsCompletedSuccessfully: true, Result.Response: not null })
            .ToLookup(static attempt => HasFailed(attempt.Result), static attempt => attempt.NodeId);
        var known = idsByHasFailed[true].Union(downIds).ToList();
        return [.. (known.Count > 0 ? known : idsByHasFailed[false].Distinct()).Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        if (_trace is not null && (_attempts.Count > 1 || UsedNodeId is null))
        {
            traces?.EndFailover(_trace.TraceId.ToHexString(), _attempts.Select(static each => each.NodeId).Where(id => id != UsedNodeId));
        }
    }

    private static bool HasFailed(Task<SendResult> attempt) =>
        attempt is { IsCompletedSuccessfully: true, Result.Failure: not (null or OperationCanceledException) };
}
