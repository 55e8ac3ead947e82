namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>
/// Retains the durations that were recorded in the last minute. Unlike <see cref="LatencyHistogram"/>, it shows the present state of a
/// node that has run for a long time. Thread-safe.
/// </summary>
/// <param name="time">The clock that decides when a sample expires.</param>
/// <param name="minSpacing">A duration that is recorded sooner than this after the previous sample is dropped, which bounds memory.</param>
public sealed class RecentDurations(TimeProvider time, TimeSpan minSpacing)
{
    /// <summary>How long a sample is retained.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Queue<(long RecordedAt, TimeSpan Duration)> _samples = new();
    private readonly Lock _lock = new();
    private long? _lastRecordedAt;

    /// <summary>Records the duration of something that has just ended.</summary>
    public void Record(TimeSpan duration)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            if (_lastRecordedAt is { } last && time.GetElapsedTime(last, now) < minSpacing)
            {
                return;
            }

            RemoveExpiredSamples(now);
            _samples.Enqueue((now, duration));
            _lastRecordedAt = now;
        }
    }

    /// <summary>Returns the samples of the last minute, shortest first.</summary>
    public IReadOnlyList<TimeSpan> ReadSorted()
    {
        TimeSpan[] durations;
        lock (_lock)
        {
            RemoveExpiredSamples(time.GetTimestamp());
            durations = [.. _samples.Select(sample => sample.Duration)];
        }

        Array.Sort(durations);
        return durations;
    }

    private void RemoveExpiredSamples(long now)
    {
        while (_samples.TryPeek(out var oldest) && time.GetElapsedTime(oldest.RecordedAt, now) > Window)
        {
            _samples.Dequeue();
        }
    }
}
