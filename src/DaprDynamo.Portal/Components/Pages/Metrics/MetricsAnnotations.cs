using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>Selects what the charts mark: the starts and ends of incidents and ring changes, and the times with missing counts.</summary>
internal static class MetricsAnnotations
{
    /// <summary>Creates the annotations of a time range.</summary>
    /// <param name="events">The timeline.</param>
    /// <param name="unknownIntervals">The intervals with missing counts that overlap the range.</param>
    /// <param name="from">The start of the range.</param>
    internal static ChartAnnotations Of(
        IReadOnlyList<TimelineEvent> events, IReadOnlyList<UnknownInterval> unknownIntervals, DateTimeOffset from)
    {
        var gapMarkers = unknownIntervals.Select(
            interval => new ChartMarker(interval.From < from ? from : interval.From, Tone.Unknown, Describe(interval)));
        return new([.. events.SelectMany(Mark), .. gapMarkers], [.. unknownIntervals.Select(gap => new ChartGap(gap.From, gap.To))]);
    }

    private static string Describe(UnknownInterval interval) => interval.IsOpen
        ? $"{interval.NodeId} last reported its counts. Later ones are unknown."
        : $"{interval.NodeId} stopped or became unreachable before it reported its counts.";

    private static IEnumerable<ChartMarker> Mark(TimelineEvent entry)
    {
        if (entry.Kind == EventKind.Hints)
        {
            yield break;
        }

        var isMoment = entry.State == IncidentState.Ended && entry.StartedAt == entry.UpdatedAt;
        if (!isMoment)
        {
            yield return new(entry.StartedAt, entry.Kind == EventKind.Change ? Tone.Busy : entry.Tone, entry.Steps[0].Sentence);
        }

        if (entry.State == IncidentState.Ended)
        {
            yield return new(entry.UpdatedAt, isMoment ? entry.Tone : Tone.Good, entry.Message);
        }
    }
}
