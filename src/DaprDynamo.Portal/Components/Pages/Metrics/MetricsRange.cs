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

    /// <summary>The whole time since the portal's first sample.</summary>
    All,

    /// <summary>A fixed start and end time.</summary>
    Custom,
}

/// <summary>The time range that all charts show.</summary>
/// <param name="Span">The kind of range.</param>
/// <param name="From">The start of a <see cref="MetricsSpan.Custom"/> range.</param>
/// <param name="To">The end of a <see cref="MetricsSpan.Custom"/> range.</param>
public sealed record MetricsRange(MetricsSpan Span, DateTimeOffset From = default, DateTimeOffset To = default)
{
    // The minimum number of time steps in a chart. Empty steps at the start are trimmed, so that the short history of a newly started
    // portal fills the chart, but at least this many steps remain.
    private const int MinChartTimeSteps = 24;

    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    /// <summary>Whether the range ends at the current time.</summary>
    public bool EndsNow => Span != MetricsSpan.Custom;

    /// <summary>Parses the query parameters. Missing or invalid values select the last 15 minutes.</summary>
    public static MetricsRange Of(string? range, string? from, string? to) =>
        ParseTime(from) is { } begin && ParseTime(to) is { } end && begin < end ? new MetricsRange(MetricsSpan.Custom, begin, end)
        : new MetricsRange(range switch { "5m" => MetricsSpan.FiveMinutes, "all" => MetricsSpan.All, _ => MetricsSpan.QuarterHour });

    /// <summary>Converts the range to query parameters. Unneeded parameters have null values.</summary>
    public IReadOnlyDictionary<string, object?> ToQuery() => new Dictionary<string, object?>(StringComparer.Ordinal)
    {
        ["range"] = Span switch { MetricsSpan.FiveMinutes => "5m", MetricsSpan.All => "all", _ => null },
        ["from"] = EndsNow ? null : From.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture),
        ["to"] = EndsNow ? null : To.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture),
    };

    /// <summary>Reads the activity in this range. The incomplete current step is omitted, because its values would fluctuate.</summary>
    /// <param name="activity">The activity log.</param>
    /// <param name="nodeId">The node's ID; null for the whole cluster.</param>
    /// <param name="now">The current time.</param>
    public ActivityWindow Read(ActivityLog activity, string? nodeId, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(activity);
        var (from, to) = Span switch
        {
            MetricsSpan.FiveMinutes => (now.AddMinutes(-5), now),
            MetricsSpan.QuarterHour => (now - (ActivityLog.StepDuration * ActivityLog.MaxRetainedTimeSteps), now),
            MetricsSpan.All => (DateTimeOffset.MinValue, now),
            _ => (From, To < now ? To : now),
        };
        var window = from >= now - (ActivityLog.StepDuration * ActivityLog.MaxRetainedTimeSteps)
            ? activity.Read(nodeId, now)
            : activity.ReadAll(nodeId, now);
        var length = StepOf(window);
        var steps = window.Steps.Where(step => step.At + length > from && step.At < to && step.At + length <= now).ToList();
        var leadingEmpty = steps.TakeWhile(step => step.Nodes.Count == 0).Count();
        var skipped = Math.Min(leadingEmpty, Math.Max(0, steps.Count - MinChartTimeSteps));
        return new ActivityWindow([.. steps.Skip(skipped)], window.LatestNodeSamples);
    }

    /// <summary>Returns the duration of one step of a window.</summary>
    internal static TimeSpan StepOf(ActivityWindow window) =>
        window.Steps.Count < 2 ? ActivityLog.StepDuration : window.Steps[1].At - window.Steps[0].At;

    private static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment) ? moment : null;
}
