using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Decides whether to trace the replica calls of a request that is not sampled. Such a trace is used only if the request then fails or is
/// slow. A node that is too busy to trace every request therefore traces some only after it has seen such a request. Thread-safe.
/// </summary>
internal sealed class CallTracingPolicy(TimeProvider time)
{
    internal const int MaxTracedRequestsPerSecond = 1000;

    /// <summary>How long a busy node continues to trace after a failed or slow request.</summary>
    internal static readonly TimeSpan TracingPeriodAfterFault = TimeSpan.FromSeconds(10);

    private const long NoFault = long.MinValue;

    private readonly PerSecondRateLimiter _limit = new(time, MaxTracedRequestsPerSecond);
    private long _lastFaultAt = NoFault;

    private bool HasRecentFault =>
        Volatile.Read(ref _lastFaultAt) is not NoFault and var at && time.GetElapsedTime(at) < TracingPeriodAfterFault;

    internal void OnFailedOrSlowRequest() => Volatile.Write(ref _lastFaultAt, time.GetTimestamp());

    /// <summary>Takes a permit to trace one request.</summary>
    /// <param name="requestsPerSecond">The node's current load.</param>
    /// <returns>False if the request is not to be traced.</returns>
    internal bool TryTrace(long requestsPerSecond)
    {
        if (requestsPerSecond > MaxTracedRequestsPerSecond && !HasRecentFault)
        {
            return false;
        }

        return _limit.TryAcquire();
    }
}
