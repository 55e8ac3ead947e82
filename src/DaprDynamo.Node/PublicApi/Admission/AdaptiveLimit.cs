namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// An adaptive limit on concurrent operations, which keeps admitted operations fast. The limit grows while it is nearly reached and the
/// average latency is below the target. If the latency exceeds the target, the limit is multiplied by the target divided by the latency.
/// Not thread-safe.
/// </summary>
/// <param name="max">The highest limit, 1 or more.</param>
/// <param name="target">The target for the average latency.</param>
internal sealed class AdaptiveLimit(int max, TimeSpan target)
{
    /// <summary>
    /// The lowest concurrency limit. The limit stops shrinking here, because high latency may have causes other than load.
    /// </summary>
    internal const int MinConcurrencyLimit = 32;

    private const int InitialLimit = 128;

    /// <summary>The minimum number of operations whose latency must be measured before the concurrency limit can be lowered.</summary>
    private const int MinSamplesBeforeDecrease = 16;

    private int _sampleCount;
    private int _maxInFlight;
    private TimeSpan _totalLatency;

    /// <summary>The current limit of concurrent operations.</summary>
    internal int Current { get; private set; } = Math.Min(InitialLimit, max);

    /// <summary>
    /// How many times the limit has been lowered. It is used to ignore the latency of operations that were admitted before the last
    /// decrease.
    /// </summary>
    internal int DecreaseCount { get; private set; }

    /// <summary>Records the latency of a completed operation, and adjusts the limit.</summary>
    /// <param name="decreasesAtStart">The value of <see cref="DecreaseCount"/> when the operation was admitted.</param>
    /// <param name="inFlight">How many operations were in flight, including this one.</param>
    internal void RecordLatencyAndAdjustLimit(TimeSpan latency, int decreasesAtStart, int inFlight)
    {
        if (decreasesAtStart != DecreaseCount)
        {
            // Ignore this sample: the operation was admitted under a higher limit, so its latency says nothing about the current one.
            return;
        }

        // Cap each sample, so that a few timeouts on a dead peer do not outweigh many fast operations.
        _totalLatency += latency < target * 2 ? latency : target * 2;
        _maxInFlight = Math.Max(_maxInFlight, inFlight);
        _sampleCount++;
        var isSaturated = _maxInFlight * 4L >= Current * 3L;
        if (isSaturated && _sampleCount >= Math.Min(MinSamplesBeforeDecrease, Current) && _totalLatency > target * _sampleCount)
        {
            Current = Math.Min(Current, Math.Max(MinConcurrencyLimit, (int)(Current * (target * _sampleCount / _totalLatency))));
            DecreaseCount++;
            ResetSamples();
        }
        else if (_sampleCount >= Current)
        {
            // Raise the concurrency limit in steps of 50% until it is first lowered, like TCP's slow start, and in steps of 5% afterwards.
            var step = Math.Max(1, Current / (DecreaseCount == 0 ? 2 : 20));
            Current = isSaturated ? Math.Min(max, Current + step) : Current;
            ResetSamples();
        }
    }

    private void ResetSamples()
    {
        _sampleCount = 0;
        _maxInFlight = 0;
        _totalLatency = TimeSpan.Zero;
    }
}
