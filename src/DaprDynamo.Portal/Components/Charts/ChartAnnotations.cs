using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>An event that is marked on the time axis of charts.</summary>
/// <param name="At">When the event happened.</param>
/// <param name="Tone">The event's severity.</param>
/// <param name="Text">A sentence that describes the event.</param>
public sealed record ChartMarker(DateTimeOffset At, Tone Tone, string Text);

/// <summary>A time interval in which the values of charts are incomplete. Charts hatch it.</summary>
/// <param name="From">The start of the interval.</param>
/// <param name="To">The end of the interval.</param>
public sealed record ChartGap(DateTimeOffset From, DateTimeOffset To);

/// <summary>Markers that are too close together to be drawn separately.</summary>
/// <param name="Position">The position of the first marker, from 0 at the start of the axis to 1 at its end.</param>
/// <param name="Markers">The markers, oldest first.</param>
public sealed record MarkerCluster(double Position, IReadOnlyList<ChartMarker> Markers)
{
    /// <summary>The highest severity among the markers.</summary>
    public Tone Tone => Markers.Max(static marker => marker.Tone);
}

/// <summary>The markers and gaps that all charts of a <see cref="ChartGroup"/> show.</summary>
/// <param name="Markers">The events, in any order.</param>
/// <param name="Gaps">The intervals with incomplete values, in any order.</param>
public sealed record ChartAnnotations(IReadOnlyList<ChartMarker> Markers, IReadOnlyList<ChartGap> Gaps)
{
    /// <summary>The minimum distance between two clusters, as a fraction of the axis. It keeps them apart even on a phone.</summary>
    internal const double MinClusterDistance = 0.1;

    /// <summary>An instance without markers and gaps.</summary>
    public static ChartAnnotations None { get; } = new([], []);

    /// <summary>Groups the markers that lie on an axis, so that a chart draws a bounded number of them.</summary>
    internal IReadOnlyList<MarkerCluster> ClusterMarkers(TimeAxis times)
    {
        var clusters = new List<(double Position, List<ChartMarker> Markers)>();
        foreach (var marker in Markers.Where(marker => marker.At >= times.Start && marker.At < times.End).OrderBy(marker => marker.At))
        {
            var position = times.PositionOf(marker.At);
            if (clusters.Count == 0 || position - clusters[^1].Position >= MinClusterDistance)
            {
                clusters.Add((position, []));
            }

            clusters[^1].Markers.Add(marker);
        }

        return clusters.ConvertAll(cluster => new MarkerCluster(cluster.Position, cluster.Markers));
    }

    /// <summary>Returns the runs of consecutive steps that overlap a gap, each as the indexes of its first and last step.</summary>
    internal IReadOnlyList<(int First, int Last)> FindIncompleteSteps(TimeAxis times)
    {
        var runs = new List<(int First, int Last)>();
        foreach (var gap in Gaps.Where(gap => gap.To > times.Start && gap.From < times.End).OrderBy(gap => gap.From))
        {
            var first = (int)Math.Max(0, Math.Floor((gap.From - times.Start) / times.Step));
            var last = (int)Math.Min(times.Count, Math.Ceiling((gap.To - times.Start) / times.Step)) - 1;
            if (runs.Count > 0 && first <= runs[^1].Last + 1)
            {
                runs[^1] = (runs[^1].First, Math.Max(last, runs[^1].Last));
            }
            else if (first <= last)
            {
                runs.Add((first, last));
            }
        }

        return runs;
    }
}
