using System.Globalization;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A point in the ring diagram's SVG coordinates.</summary>
public readonly record struct RingPoint(double X, double Y)
{
    /// <summary>Formats the point for an SVG path.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Math.Round(X, 1)} {Math.Round(Y, 1)}");
}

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

    /// <summary>The radius of the circle along which the nodes' arcs are drawn.</summary>
    public const double NodeArcRadius = 276;

    // How strongly a curve between two points on the ring bends toward the center, from 0 to 1. It is scaled by their distance, so short
    // curves stay near the ring.
    private const double CurveBendTowardCenter = 0.9;

    /// <summary>Converts an angle and a radius to a point.</summary>
    public static RingPoint PointAt(double turn, double radius)
    {
        var (sine, cosine) = Math.SinCos(2 * Math.PI * turn);
        return new(Centre + (radius * sine), Centre - (radius * cosine));
    }

    /// <summary>
    /// Returns an SVG curve between two points. The farther apart they are, the more it bends toward the center. RingDiagram.razor.js uses
    /// the same formula.
    /// </summary>
    public static string CurveBetween(RingPoint from, RingPoint to)
    {
        var distance = Math.Sqrt(Math.Pow(from.X - to.X, 2) + Math.Pow(from.Y - to.Y, 2)) / (2 * NodeArcRadius);
        var radiusFactor = 1 - (CurveBendTowardCenter * Math.Min(1, distance));
        var controlPoint = new RingPoint(
            Centre + ((((from.X + to.X) / 2) - Centre) * radiusFactor), Centre + ((((from.Y + to.Y) / 2) - Centre) * radiusFactor));
        return $"M{from}Q{controlPoint} {to}";
    }

    /// <summary>Returns the first and last hash of a partition, as the top 64 bits in hexadecimal.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="partitions">The number of partitions (Q); at least 1.</param>
    public static (string First, string Last) HashRangeOf(int partition, int partitions)
    {
        var width = (UInt128.One << 64) / (UInt128)partitions;
        var first = (UInt128)partition * width;
        return (Hex(first), Hex(first + width - 1));

        static string Hex(UInt128 hash) => ((ulong)hash).ToString("x16", CultureInfo.InvariantCulture);
    }

    /// <summary>Formats a number for an SVG attribute.</summary>
    public static string FormatNumber(double number) => Math.Round(number, 2).ToString(CultureInfo.InvariantCulture);
}
