using HdrHistogram;

namespace DaprDynamo.Tool.Load;

/// <summary>Records the latencies and failures of one kind of request. All workers of a benchmark share it, so it is thread-safe.</summary>
internal sealed class RequestRecorder
{
    // The precision of the latency histogram. Two significant digits keep every percentile within 1 % of the exact value.
    private const int SignificantDigits = 2;

    private readonly Lock _lock = new();
    private readonly LongHistogram _latencyHistogramMicroseconds = new(TimeSpan.MicrosecondsPerDay, SignificantDigits);

    // The exact maximum latency. It is tracked separately, because the histogram rounds it to a bucket.
    private long _maxMicroseconds;
    private long _failureCount;

    /// <summary>The number of successful requests.</summary>
    internal long Count
    {
        get
        {
            lock (_lock)
            {
                return _latencyHistogramMicroseconds.TotalCount;
            }
        }
    }

    internal void RecordSuccess(TimeSpan latency)
    {
        var microseconds = Math.Min((long)latency.TotalMicroseconds, _latencyHistogramMicroseconds.HighestTrackableValue);
        lock (_lock)
        {
            _latencyHistogramMicroseconds.RecordValue(microseconds);
            _maxMicroseconds = Math.Max(_maxMicroseconds, microseconds);
        }
    }

    internal void RecordFailure()
    {
        lock (_lock)
        {
            _failureCount++;
        }
    }

    /// <summary>Returns the statistics of a measurement that lasted <paramref name="duration"/>.</summary>
    internal LoadStatistics Summarize(TimeSpan duration)
    {
        lock (_lock)
        {
            var count = _latencyHistogramMicroseconds.TotalCount;
            return new LoadStatistics(
                count,
                _failureCount,
                Math.Round(count / duration.TotalSeconds, 1),
                PercentileMs(0.5),
                PercentileMs(0.9),
                PercentileMs(0.99),
                PercentileMs(0.999),
                ToMilliseconds(_maxMicroseconds));
        }
    }

    private static double ToMilliseconds(long microseconds) => (double)microseconds / TimeSpan.MicrosecondsPerMillisecond;

    private double PercentileMs(double fraction)
    {
        var count = _latencyHistogramMicroseconds.TotalCount;
        if (count == 0)
        {
            return 0;
        }

        // Round the percentile's rank up. The histogram library may round it down, which would hide the slowest requests of a short run.
        var rank = Math.Ceiling(fraction * count);
        return ToMilliseconds(Math.Min(_latencyHistogramMicroseconds.GetValueAtPercentile(100 * rank / count), _maxMicroseconds));
    }
}
