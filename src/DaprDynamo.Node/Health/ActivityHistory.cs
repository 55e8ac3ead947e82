namespace DaprDynamo.Node.Health;

/// <summary>Turns periodic samples of growing counters into the counts of each of the last ten minutes. Immutable.</summary>
internal sealed class ActivityHistory
{
    private const int SamplesPerMinute = 6;
    private const int MaxMinutes = 10;

    private readonly ActivityCounts[] _newestFirst;

    private ActivityHistory(ActivityCounts[] newestFirst) => _newestFirst = newestFirst;

    internal static TimeSpan SampleInterval { get; } = TimeSpan.FromMinutes(1) / SamplesPerMinute;

    /// <summary>The history of a node that has just started.</summary>
    internal static ActivityHistory Empty { get; } = new([default]);

    internal ActivityHistory With(ActivityCounts sample) => new([sample, .. _newestFirst.Take((SamplesPerMinute * MaxMinutes) - 1)]);

    /// <summary>Returns the first entry of <see cref="ListMinutes"/>.</summary>
    internal ActivityCounts CountLastMinute(ActivityCounts current) =>
        current.Since(_newestFirst[Math.Min(SamplesPerMinute, _newestFirst.Length) - 1]);

    /// <summary>Returns the counts by minute, newest first. The first minute ends now, and may lack up to one sample interval.</summary>
    internal List<ActivityCounts> ListMinutes(ActivityCounts current)
    {
        var starts = _newestFirst.Chunk(SamplesPerMinute).Select(minute => minute[^1]).ToList();
        return [.. starts.Prepend(current).Zip(starts, (end, start) => end.Since(start))];
    }
}
