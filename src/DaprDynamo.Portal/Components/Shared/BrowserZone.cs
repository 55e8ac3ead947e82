using System.Globalization;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// The browser's time zone, which the main layout cascades to all components. The browser reports the zone as a list of UTC offsets and not
/// by name, because the portal's container image has no time zone database.
/// </summary>
public sealed class BrowserZone
{
    private const int MaxPeriods = 128;
    private const int MaxOffsetMinutes = 14 * 60;

    private readonly OffsetPeriod[] _periods;

    private BrowserZone(OffsetPeriod[] periods) => _periods = periods;

    /// <summary>The zone that applies until the browser has reported its own.</summary>
    public static BrowserZone Utc { get; } = new([new(0, 0)]);

    /// <summary>Creates a zone from the browser's report. Returns <see cref="Utc"/> if the report is invalid.</summary>
    public static BrowserZone Of(IReadOnlyList<OffsetPeriod?>? periods)
    {
        var isValid = periods is { Count: > 0 and <= MaxPeriods }
            && periods.All(period => period is { OffsetMinutes: >= -MaxOffsetMinutes and <= MaxOffsetMinutes });
        return isValid ? new([.. periods!.OfType<OffsetPeriod>().OrderBy(period => period.FromUnixMs)]) : Utc;
    }

    /// <summary>Returns the zone's UTC offset at a point in time.</summary>
    public TimeSpan OffsetAt(DateTimeOffset at)
    {
        var unixMs = at.ToUnixTimeMilliseconds();
        var period = Array.FindLast(_periods, period => period.FromUnixMs <= unixMs) ?? _periods[0];
        return TimeSpan.FromMinutes(period.OffsetMinutes);
    }

    /// <summary>Returns the zone's name at a point in time, such as <c>UTC</c> or <c>UTC+05:30</c>.</summary>
    public string NameAt(DateTimeOffset at) => OffsetAt(at) == TimeSpan.Zero ? "UTC" : Format(at, "'UTC'zzz");

    /// <summary>Converts a point in time to this zone. A time within a day of the calendar's limits is returned unchanged.</summary>
    public DateTimeOffset ToLocal(DateTimeOffset at)
    {
        var isConvertible = at > DateTimeOffset.MinValue.AddDays(1) && at < DateTimeOffset.MaxValue.AddDays(-1);
        return isConvertible ? at.ToOffset(OffsetAt(at)) : at;
    }

    /// <summary>
    /// Converts a time that the user entered in this zone to a point in time. Returns null if the zone skips that time, or if it is out of
    /// range. If the time occurs twice, returns the first occurrence.
    /// </summary>
    public DateTimeOffset? FromLocal(DateTime local)
    {
        if (local <= DateTime.MinValue.AddDays(2) || local >= DateTime.MaxValue.AddDays(-2))
        {
            return null;
        }

        var unspecified = DateTime.SpecifyKind(local, DateTimeKind.Unspecified);
        return _periods.Select(period => new DateTimeOffset(unspecified, TimeSpan.FromMinutes(period.OffsetMinutes)))
            .Where(candidate => OffsetAt(candidate) == candidate.Offset)
            .Min(candidate => (DateTimeOffset?)candidate);
    }

    /// <summary>Formats a point in time in this zone.</summary>
    /// <param name="at">The point in time.</param>
    /// <param name="format">A .NET date and time format string.</param>
    public string Format(DateTimeOffset at, string format = "HH:mm:ss") => ToLocal(at).ToString(format, CultureInfo.InvariantCulture);
}

/// <summary>A period during which a time zone has one UTC offset. It lasts until the next period begins.</summary>
/// <param name="FromUnixMs">When the period begins, in Unix milliseconds.</param>
/// <param name="OffsetMinutes">The offset from UTC, in minutes; positive east of Greenwich.</param>
public sealed record OffsetPeriod(long FromUnixMs, int OffsetMinutes);
