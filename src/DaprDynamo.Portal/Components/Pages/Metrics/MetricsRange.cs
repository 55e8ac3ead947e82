using System.Globalization;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>The time ranges that the metrics page offers.</summary>
public enum MetricsSpan
{
    /// <summary>The last five minutes.</summary>
    FiveMinutes,

    /// <summary>The last 15 minutes.</summary>
    QuarterHour,

    /// <summary>The last hour.</summary>
    Hour,

    /// <summary>The last six hours.</summary>
    SixHours,

    /// <summary>The last 24 hours.</summary>
    Day,

    /// <summary>A fixed start and end time.</summary>
    Custom,
}

/// <summary>The time range that all charts show.</summary>
/// <param name="Span">The kind of range.</param>
/// <param name="From">The start of a <see cref="MetricsSpan.Custom"/> range.</param>
/// <param name="To">The end of a <see cref="MetricsSpan.Custom"/> range.</param>
public sealed record MetricsRange(MetricsSpan Span, DateTimeOffset From = default, DateTimeOffset To = default)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    /// <summary>The ranges that end now. The default range has no value in the query string.</summary>
    public static IReadOnlyList<(MetricsSpan Span, string Label, string? QueryValue, TimeSpan Length)> Presets { get; } =
    [
        (MetricsSpan.FiveMinutes, "5 min", "5m", TimeSpan.FromMinutes(5)),
        (MetricsSpan.QuarterHour, "15 min", null, TimeSpan.FromMinutes(15)),
        (MetricsSpan.Hour, "1 h", "1h", TimeSpan.FromHours(1)),
        (MetricsSpan.SixHours, "6 h", "6h", TimeSpan.FromHours(6)),
        (MetricsSpan.Day, "24 h", "24h", TimeSpan.FromDays(1)),
    ];

    /// <summary>Whether the range ends at the current time.</summary>
    public bool EndsNow => Span != MetricsSpan.Custom;

    /// <summary>The duration of the range.</summary>
    public TimeSpan Length => EndsNow ? Presets.First(preset => preset.Span == Span).Length : To - From;

    /// <summary>How often open charts are updated. A long range costs more to read, and changes less visibly.</summary>
    public TimeSpan UpdateInterval => Length > TimeSpan.FromHours(1) ? TimeSpan.FromMinutes(1) : ActivityLog.StepDuration;

    /// <summary>Parses the query parameters. Missing or invalid values select the last 15 minutes.</summary>
    public static MetricsRange Of(string? range, string? from, string? to)
    {
        if (ParseTime(from) is { } begin && ParseTime(to) is { } end && begin < end)
        {
            return new(MetricsSpan.Custom, begin, end);
        }

        var presets = Presets.Where(preset => preset.QueryValue == range).Select(preset => preset.Span);
        return new(presets.FirstOrDefault(MetricsSpan.QuarterHour));
    }

    /// <summary>Converts the range to query parameters. Unneeded parameters have null values.</summary>
    public IReadOnlyDictionary<string, object?> ToQuery() => new Dictionary<string, object?>(StringComparer.Ordinal)
    {
        ["range"] = Presets.FirstOrDefault(preset => preset.Span == Span).QueryValue,
        ["from"] = EndsNow ? null : FormatForUrl(From),
        ["to"] = EndsNow ? null : FormatForUrl(To),
    };

    /// <summary>Returns the part of the range that can have data. The bounds are equal if there is none.</summary>
    /// <param name="end">The end of the last complete step. The step in progress is omitted, because its values would fluctuate.</param>
    /// <param name="retention">How long the history is kept.</param>
    public (DateTimeOffset From, DateTimeOffset To) GetBounds(DateTimeOffset end, TimeSpan retention)
    {
        var (from, to) = EndsNow ? (end - Length, end) : (From, To);
        return (Clamp(from), Clamp(to));

        DateTimeOffset Clamp(DateTimeOffset at) => new(Math.Clamp(at.UtcTicks, (end - retention).UtcTicks, end.UtcTicks), TimeSpan.Zero);
    }

    /// <summary>Returns the start of the interval that contains a time.</summary>
    internal static DateTimeOffset RoundDown(DateTimeOffset at, TimeSpan interval) =>
        new(at.UtcTicks - (at.UtcTicks % interval.Ticks), TimeSpan.Zero);

    /// <summary>Formats a time for the <c>from</c> and <c>to</c> query parameters, in UTC.</summary>
    internal static string FormatForUrl(DateTimeOffset at) => at.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    private static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment) ? moment : null;
}
