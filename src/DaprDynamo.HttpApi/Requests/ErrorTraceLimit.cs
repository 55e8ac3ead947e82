namespace DaprDynamo.HttpApi.Requests;

/// <summary>
/// Limits how many error responses a host traces per second, and counts the rest. Failed and rejected requests have separate limits, so
/// that a client without a token cannot displace the traces of failures. Thread-safe.
/// </summary>
public sealed class ErrorTraceLimit(TimeProvider time)
{
    /// <summary>The maximum number of failed requests (5xx) that a host traces per second.</summary>
    public const int MaxFailedPerSecond = 500;

    /// <summary>The maximum number of rejected requests (401, 403 and 429) that a host traces per second.</summary>
    public const int MaxRejectedPerSecond = 100;

    private readonly PerSecondRateLimiter _failedLimit = new(time, MaxFailedPerSecond);
    private readonly PerSecondRateLimiter _rejectedLimit = new(time, MaxRejectedPerSecond);
    private long _untracedCount;

    /// <summary>The number of error responses that were not traced since the host started.</summary>
    public long UntracedCount => Interlocked.Read(ref _untracedCount);

    /// <summary>Counts an error response towards its limit.</summary>
    /// <returns>False if the limit is reached. The response then counts as untraced.</returns>
    public bool TryAcquire(int status)
    {
        var limit = ResponseStatuses.IsFailed(status) ? _failedLimit : _rejectedLimit;
        var isAcquired = limit.TryAcquire();
        if (!isAcquired)
        {
            CountUntraced();
        }

        return isAcquired;
    }

    /// <summary>Counts an error response that could not be traced.</summary>
    public void CountUntraced() => Interlocked.Increment(ref _untracedCount);
}
