namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Chooses the time range of the scatter plot.</summary>
internal static class PlotRange
{
    /// <summary>The length of the time axis if no filter is set.</summary>
    internal static readonly TimeSpan LiveWindow = TimeSpan.FromMinutes(15);

    private static readonly TimeSpan MinMargin = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the filter of the plot. A closed time range gets a margin, so that the user sees the requests around it. Without a time
    /// range, the plot covers the latest minutes, or all of history if another condition is set, because matches may then be rare.
    /// </summary>
    /// <param name="filter">The filter of the list.</param>
    /// <param name="retention">How far history reaches back.</param>
    internal static TraceFilter FilterFor(TraceFilter filter, TimeSpan retention, DateTimeOffset now)
    {
        if (filter.To is not { } requestedTo)
        {
            return filter with { From = filter.From ?? now - (filter.IsEmpty ? LiveWindow : retention) };
        }

        // Limit the bounds, which come from the URL, so that adding the margin cannot overflow.
        var to = Clamp(requestedTo, DateTimeOffset.UnixEpoch, now);
        var from = Clamp(filter.From ?? to - retention, to - retention, to);
        var margin = (to - from) / 2 > MinMargin ? (to - from) / 2 : MinMargin;
        return filter with { From = from - margin, To = requestedTo > now ? null : to + margin };
    }

    private static DateTimeOffset Clamp(DateTimeOffset at, DateTimeOffset min, DateTimeOffset max) =>
        new(Math.Clamp(at.UtcTicks, min.UtcTicks, max.UtcTicks), TimeSpan.Zero);
}
