using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Counts and traces the errors that clients of the portal's key API and the portal's own pages get. No node reports those that the portal
/// creates itself, such as 401 or a 503 because no node is reachable. An error that the portal only relays is traced here only if its node
/// does not report it.
/// </summary>
internal sealed class ProxyErrorRecorder(ActivityLog activity, TraceLog traces, RelayedErrorTracker relayedErrors, TimeProvider time)
    : IKeyRequestObserver
{
    private readonly ErrorTraceLimit _ownErrorLimit = new(time);
    private readonly ErrorTraceLimit _relayedErrorLimit = new(time);
    private long _lastSequence;

    /// <summary>The ID under which nodes count the errors that they return to this portal.</summary>
    internal string PortalId => activity.PortalErrors.PortalId;

    /// <summary>The log that receives the nodes' reports of the portal's requests.</summary>
    internal TraceLog Traces => traces;

    public void OnCompleted(in CompletedKeyRequest request)
    {
        if (!request.IsError)
        {
            return;
        }

        var now = time.GetUtcNow();
        var nodeId = request.Context.Features.Get<RelayedResponse>()?.NodeIdFor(request.Status);
        var isTransaction = request.Context.Features.Get<RequestDescription>()?.Batch?.TransactionSize > 0;
        activity.PortalErrors.Add(nodeId, isTransaction ? KeyOperationNames.Transaction : request.Operation, request.Status);
        var isWithinLimit = (nodeId is null ? _ownErrorLimit : _relayedErrorLimit).TryAcquire(request.Status);
        if (!isWithinLimit)
        {
            // A relayed error does not count as untraced, because its node either traces it or counts it.
            if (nodeId is null)
            {
                traces.AddUntracedErrors(1, now);
            }

            return;
        }

        var sequence = Interlocked.Increment(ref _lastSequence);
        var error = HttpRequestEvents.Of(request, nodeId ?? RequestTrace.PortalId, now) with
        {
            Sequence = sequence,
            Transaction = isTransaction ? new(Keys: [], OmittedKeys: 0) : null,
        };
        if (nodeId is null)
        {
            traces.Add(RequestTrace.PortalId, [error]);
        }
        else
        {
            relayedErrors.AwaitReport(error);
        }
    }
}
