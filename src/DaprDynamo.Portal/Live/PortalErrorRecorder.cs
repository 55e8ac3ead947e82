using DaprDynamo.ServiceDefaults.Problems;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Traces the failed and rejected responses that the portal creates itself, such as 401 or a 503 because no node is reachable. No node
/// reports those. An error that the portal only relays is traced by the node that returned it.
/// </summary>
internal sealed class PortalErrorRecorder(TraceLog traces, TimeProvider time) : IKeyRequestObserver
{
    private readonly ErrorTraceLimit _limit = new(time);
    private long _lastSequence;

    public void OnCompleted(in CompletedKeyRequest request)
    {
        if (!request.IsError || HttpProblem.Current?.Status != request.Status)
        {
            return;
        }

        var now = time.GetUtcNow();
        var isTraced = _limit.TryAcquire(request.Status);
        if (!isTraced)
        {
            traces.AddUntracedErrors(1, now);
            return;
        }

        var sequence = Interlocked.Increment(ref _lastSequence);
        traces.Add(RequestTrace.PortalId, [HttpRequestEvents.Of(request, RequestTrace.PortalId, now) with { Sequence = sequence }]);
    }
}
