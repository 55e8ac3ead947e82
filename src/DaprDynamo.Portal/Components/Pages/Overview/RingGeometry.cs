using System.Globalization;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A point in the ring diagram's SVG coordinates.</summary>
public readonly record struct RingPoint(double X, double Y)
{
    /// <summary>Formats the point for an SVG path.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Math.Round(X, 1)} {Math.Round(Y, 1)}");
}

/// <summary>A circular band of the ring diagram.</summary>
/// <param name="Radius">The radius of the band's center line.</param>
public readonly record struct RingTrack(double Radius, double Width);

/// <summary>
/// The geometry of the ring diagram. Angles are in turns, clockwise: 0 is at the top and 0.25 is at the right. Lengths are in SVG units,
/// within a square whose side is <see cref="DiagramSideLength"/>.
/// </summary>
public static class RingGeometry
{
    /// <summary>The diagram's width and height.</summary>
    public const double DiagramSideLength = 640;

    /// <summary>The x and y coordinate of the diagram's center.</summary>
    public const double Centre = DiagramSideLength / 2;

    /// <summary>The extra width on either side of the square, for the nodes' labels.</summary>
    public const double LabelMargin = 24;

    /// <summary>The outer edge of the tracks, which show the copies of the partitions.</summary>
    public const double OuterRadius = 250;

    /// <summary>The inner edge of the tracks.</summary>
    public const double InnerRadius = 178;

    private const double PrimaryTrackWidth = 28;
    private const double GapBetweenTracks = 2;

    // The nodes' labels begin at this radius, outside the lines that mark missing copies.
    private const double LabelStartRadius = OuterRadius + 18;

    // How strongly a curve between two points on the ring bends toward the center, from 0 to 1. It is scaled by their distance, so short
    // curves stay near the ring.
    private const double CurveBendTowardCenter = 0.9;

    /// <summary>Converts an angle and a radius to a point.</summary>
    public static RingPoint PointAt(double turn, double radius)
    {
        var (sine, cosine) = Math.SinCos(2 * Math.PI * turn);
        return new(Centre + (radius * sine), Centre - (radius * cosine));
    }

    /// <summary>Returns the track of a position in the preference lists. The primary's track is the outermost.</summary>
    /// <param name="position">The position; 0 for the primary.</param>
    /// <param name="trackCount">The length of the longest preference list.</param>
    public static RingTrack TrackOf(int position, int trackCount)
    {
        var primaryWidth = trackCount == 1 ? OuterRadius - InnerRadius : PrimaryTrackWidth;
        var pitch = (OuterRadius - PrimaryTrackWidth - InnerRadius) / Math.Max(1, trackCount - 1);
        var width = Math.Max(pitch - GapBetweenTracks, pitch / 2);
        return position == 0
            ? new(OuterRadius - (primaryWidth / 2), primaryWidth)
            : new(OuterRadius - PrimaryTrackWidth - (position * pitch) + (width / 2), width);
    }

    /// <summary>Returns the center of a pill-shaped label that touches the ring from outside at an angle.</summary>
    public static RingPoint LabelCentreAt(double turn, double width, double height) =>
        PointAt(turn, LabelStartRadius + (height / 2) + (Math.Abs(Math.Sin(2 * Math.PI * turn)) * Math.Max(0, width - height) / 2));

    /// <summary>
    /// Returns an SVG curve between two points. The farther apart they are, the more it bends toward the center. RingDiagram.razor.js uses
    /// the same formula.
    /// </summary>
    public static string CurveBetween(RingPoint from, RingPoint to)
    {
        var distance = Math.Sqrt(Math.Pow(from.X - to.X, 2) + Math.Pow(from.Y - to.Y, 2)) / (2 * InnerRadius);
        var radiusFactor = 1 - (CurveBendTowardCenter * Math.Min(1, distance));
        var controlPoint = new RingPoint(
            Centre + ((((from.X + to.X) / 2) - Centre) * radiusFactor), Centre + ((((from.Y + to.Y) / 2) - Centre) * radiusFactor));
        return $"M{from}Q{controlPoint} {to}";
    }

    /// <summary>Returns the first and last hash of a partition, as the top 64 bits in hexadecimal.</summary>
    /// <param name="partitions">The number of partitions (Q); at least 1.</param>
    public static (string First, string Last) HashRangeOf(int partition, int partitions)
    {
        var (first, last) = new PartitionSpace(partitions).RingPositionRangeOf(partition);
        return ($"{first:x16}", $"{last:x16}");
    }

    /// <summary>Formats a number for an SVG attribute.</summary>
    public static string FormatNumber(double number) => Math.Round(number, 2).ToString(CultureInfo.InvariantCulture);
}
