using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>A chart's time axis, divided into equal steps.</summary>
/// <param name="Start">The start of the first step.</param>
/// <param name="Step">The duration of one step.</param>
/// <param name="Count">The number of steps.</param>
public sealed record TimeAxis(DateTimeOffset Start, TimeSpan Step, int Count)
{
    private const int MaxTicks = 5;

    private static readonly TimeSpan[] TickIntervals =
    [
        .. new[] { 5, 10, 20 }.Select(seconds => TimeSpan.FromSeconds(seconds)),
        .. new[] { 1, 2, 5, 10, 15, 30 }.Select(minutes => TimeSpan.FromMinutes(minutes)),
        .. new[] { 1, 2, 3, 6, 12 }.Select(hours => TimeSpan.FromHours(hours)),
        .. new[] { 1, 2, 7, 14, 30, 90, 365 }.Select(days => TimeSpan.FromDays(days)),
    ];

    /// <summary>The start time of a step.</summary>
    public DateTimeOffset this[int index] => Start + (Step * index);

    /// <summary>The total duration of the axis.</summary>
    public TimeSpan Length => Step * Count;

    /// <summary>The end of the last step.</summary>
    public DateTimeOffset End => Start + Length;

    /// <summary>
    /// Formats a time for display. The text has a date if the axis is longer than half a day. It has the UTC offset if the clocks change
    /// within the axis, because the same time of day can then occur twice.
    /// </summary>
    public string Format(DateTimeOffset at, BrowserZone zone)
    {
        var date = Length > TimeSpan.FromHours(12) ? "MMM d, " : "";
        var offset = zone.OffsetAt(Start) == zone.OffsetAt(End) ? "" : " 'UTC'zzz";
        return zone.Format(at, $"{date}HH:mm:ss{offset}");
    }

    /// <summary>Returns a time's position, from 0 at the first step to 1 at the last. Times outside the axis are clamped.</summary>
    public double PositionOf(DateTimeOffset at) => Math.Clamp((at - Start) / Step / Math.Max(1, Count - 1), 0, 1);

    /// <summary>Returns the tick labels and their positions, from 0 at the first step to 1 at the last.</summary>
    public IReadOnlyList<(double Position, string Text)> Ticks(BrowserZone zone)
    {
        var duration = Step * (Count - 1);
        if (duration <= TimeSpan.Zero)
        {
            return [];
        }

        var interval = TickIntervals.FirstOrDefault(span => duration / span <= MaxTicks, TickIntervals[^1]);
        var ticks = new List<(double Position, string Text)>();
        var format = interval switch
        {
            { TotalMinutes: < 1 } => "HH:mm:ss",
            { TotalDays: < 1 } => "HH:mm",
            _ => "MMM d",
        };

        // Ticks are at round local times. A daylight saving change shifts those times, so each UTC offset gets its own run of ticks.
        foreach (var utcOffset in new[] { zone.OffsetAt(Start), zone.OffsetAt(Start + duration) }.Distinct())
        {
            var sinceRoundTime = (Start.UtcTicks + utcOffset.Ticks) % interval.Ticks;
            for (var elapsed = new TimeSpan((interval.Ticks - sinceRoundTime) % interval.Ticks); elapsed <= duration; elapsed += interval)
            {
                if (zone.OffsetAt(Start + elapsed) == utcOffset)
                {
                    ticks.Add((elapsed / duration, zone.Format(Start + elapsed, format)));
                }
            }
        }

        return ticks;
    }
}
