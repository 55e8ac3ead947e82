using System.Text;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>
/// Builds the SVG paths of the ring. Many segments share one path, so the number of elements does not grow with the partitions.
/// </summary>
public static class RingPaths
{
    // Above this number, the lines between partitions would cover more than they separate.
    private const int MaxSeparatedPartitions = 256;

    // A segment shorter than this fraction of the circle looks straight, and a line needs less markup than an arc.
    private const double MaxStraightLength = 0.005;

    /// <summary>Returns a path along segments of a circle, to be drawn with a wide stroke.</summary>
    public static string Along(IEnumerable<RingRun> runs, double radius)
    {
        var arc = $"A{RingGeometry.FormatNumber(radius)} {RingGeometry.FormatNumber(radius)} 0 0 1 ";
        var path = new StringBuilder();
        foreach (var run in runs)
        {
            path.Append('M').Append(RingGeometry.PointAt(run.Start, radius));
            if (run.Length > 0.25)
            {
                // Draw a long segment as two halves. A single SVG arc cannot form a full circle.
                path.Append(arc).Append(RingGeometry.PointAt(run.Start + (run.Length / 2), radius));
            }

            path.Append(run.Length < MaxStraightLength ? "L" : arc).Append(RingGeometry.PointAt(run.Start + run.Length, radius));
        }

        return path.ToString();
    }

    /// <summary>Returns one path per node that covers its copies on all tracks except the primary's.</summary>
    public static IReadOnlyList<(string NodeId, string Path)> OfSecondaryCopies(RingView view)
    {
        var levels = view.Nodes.Index().ToDictionary(node => node.Item.NodeId, node => node.Index + 1, StringComparer.Ordinal);
        var paths = Enumerable.Range(1, view.TrackCount - 1).SelectMany(track => view.Layout
            .MergeIntoSegments(partition => view.ReplicaAt(partition, track) is { } nodeId ? levels[nodeId] : 0)
            .GroupBy(run => run.Level)
            .Select(runs => (view.Nodes[runs.Key - 1].NodeId, Path: Along(runs, RingGeometry.TrackOf(track, view.TrackCount).Radius))));
        return
        [
            .. paths.GroupBy(path => path.NodeId, path => path.Path, StringComparer.Ordinal)
                .Select(node => (node.Key, string.Concat(node))),
        ];
    }

    /// <summary>Returns the radial lines between partitions; an empty path if there are too many partitions to tell apart.</summary>
    public static string OfSeparators(RingLayout layout)
    {
        var angles = layout.Arcs.SelectMany(arc => Enumerable.Range(1, Math.Max(0, arc.Partitions.Count - 1))
            .Select(position => arc.Start + (arc.Length * position / arc.PartitionCapacity))).ToList();
        return angles.Count > MaxSeparatedPartitions
            ? ""
            : string.Concat(angles.Select(angle =>
                $"M{RingGeometry.PointAt(angle, RingGeometry.InnerRadius)}L{RingGeometry.PointAt(angle, RingGeometry.OuterRadius)}"));
    }

    /// <summary>Returns the outline of a partition's slice across all tracks, widened if necessary so that it is visible.</summary>
    public static string OutlineOf(double midpointAngle, int partitionCount)
    {
        const double MinHalfWidth = 0.003;
        const double Margin = 3;
        var halfWidth = Math.Max(MinHalfWidth, 0.5 / partitionCount);
        var (inner, outer) = (RingGeometry.InnerRadius - Margin, RingGeometry.OuterRadius + Margin);
        var (start, end) = (midpointAngle - halfWidth, midpointAngle + halfWidth);
        RingRun[] slice = [new(start, 2 * halfWidth, Level: 1)];
        return $"{Along(slice, outer)}L{RingGeometry.PointAt(end, inner)}"
            + $"M{RingGeometry.PointAt(start, outer)}L{Along(slice, inner)[1..]}";
    }
}
