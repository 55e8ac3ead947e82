namespace DaprDynamo.Portal.History;

/// <summary>A time range that includes its start and excludes its end.</summary>
internal readonly record struct TimeRange(DateTimeOffset From, DateTimeOffset To)
{
    internal bool Contains(DateTimeOffset time) => time >= From && time < To;

    /// <summary>Returns the range of the given length that ends with, and includes, a time.</summary>
    internal static TimeRange EndingAt(DateTimeOffset time, TimeSpan length) => new(
        new DateTimeOffset(Math.Max(0, time.UtcTicks - length.Ticks), TimeSpan.Zero),
        new DateTimeOffset(Math.Min(DateTimeOffset.MaxValue.UtcTicks, time.UtcTicks + 1), TimeSpan.Zero));
}
