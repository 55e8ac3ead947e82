namespace DaprDynamo.HttpApi.Requests;

/// <summary>A fixed-window rate limiter with a window of one second. It is exact, thread-safe and takes no lock.</summary>
/// <param name="permitsPerSecond">The number of permits in each window.</param>
public sealed class PerSecondRateLimiter(TimeProvider time, int permitsPerSecond)
{
    // Permits are numbered consecutively across all windows, so that one atomic value holds both the window and its count.
    private long _nextPermit;

    /// <summary>Takes a permit.</summary>
    /// <returns>False if the current second has none left.</returns>
    public bool TryAcquire()
    {
        while (true)
        {
            // Read the clock last, so that the permit number cannot belong to a later window than the time.
            var observed = Volatile.Read(ref _nextPermit);
            var firstPermitOfWindow = time.GetTimestamp() / time.TimestampFrequency * permitsPerSecond;
            var permit = Math.Max(observed, firstPermitOfWindow);
            if (permit >= firstPermitOfWindow + permitsPerSecond)
            {
                return false;
            }

            var replaced = Interlocked.CompareExchange(ref _nextPermit, permit + 1, observed);
            if (replaced == observed)
            {
                return true;
            }
        }
    }
}
