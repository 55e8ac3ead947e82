namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// A fixed-window rate limiter with a window of one second. Thread-safe, but may grant a few extra permits when a window starts.
/// </summary>
internal sealed class PerSecondRateLimiter(TimeProvider time, int max)
{
    private long _currentSecond;
    private int _acquiredThisSecond;

    internal bool TryAcquire()
    {
        var second = time.GetTimestamp() / time.TimestampFrequency;
        var previous = Interlocked.Exchange(ref _currentSecond, second);
        if (previous != second)
        {
            Interlocked.Exchange(ref _acquiredThisSecond, 0);
        }

        if (Volatile.Read(ref _acquiredThisSecond) >= max)
        {
            return false;
        }

        var taken = Interlocked.Increment(ref _acquiredThisSecond);
        return taken <= max;
    }
}
