namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Decides whether the key list lags behind the store. A long wait shows that the portal's lookups lag. Many waiting changes indicate a
/// burst, in which the node's watch also lags by a time that the portal cannot measure. Not thread-safe.
/// </summary>
internal sealed class LagDetector
{
    /// <summary>The number of waiting changes that counts as a burst. Lookups run twice a second, so it means about 400 a second.</summary>
    internal const int BurstChangeCount = 200;

    private static readonly TimeSpan MaxLiveWait = TimeSpan.FromSeconds(2);

    // The list is live again only after the load has stayed below half of both limits for this long. That prevents flicker, and gives the
    // pages time to show the last changes.
    private static readonly TimeSpan CalmDuration = TimeSpan.FromSeconds(2);

    private TimeSpan _lastLaggedAt;

    internal bool IsBehind { get; private set; }

    /// <summary>Records the current load.</summary>
    /// <param name="waitingCount">The number of changes that wait for a lookup.</param>
    /// <param name="longestWait">How long the oldest of them has waited.</param>
    /// <param name="now">The time on a monotonic clock.</param>
    internal void Record(int waitingCount, TimeSpan longestWait, TimeSpan now)
    {
        var limitDivisor = IsBehind ? 2 : 1;
        if (waitingCount >= BurstChangeCount / limitDivisor || longestWait > MaxLiveWait / limitDivisor)
        {
            _lastLaggedAt = now;
            IsBehind = true;
        }
        else if (now - _lastLaggedAt >= CalmDuration)
        {
            IsBehind = false;
        }
    }
}
