using System.Text;
using static System.FormattableString;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A small trend line without axes.</summary>
/// <param name="Path">The line as an SVG path, with gaps for missing data.</param>
/// <param name="Area">The area below the line, as an SVG path.</param>
public sealed record Sparkline(string Path, string Area)
{
    /// <summary>The width of the paths' coordinate system. The SVG element scales it to the available space.</summary>
    public const int Width = 100;

    /// <summary>The height of the paths' coordinate system.</summary>
    public const int Height = 24;

    // The minimum number of time steps that a sparkline spans. Leading missing values are trimmed, so that the short history of a newly
    // started portal fills the width, but this many steps always remain.
    private const int MinTimeSteps = 12;

    // A margin of half the stroke width, so that the line is not clipped.
    private const double Margin = 1;

    /// <summary>Creates a sparkline from values that are ordered oldest first, with null for missing data.</summary>
    public static Sparkline Of(IReadOnlyList<double?> values)
    {
        var known = values.SkipWhile(value => value is null).Count();
        values = [.. values.TakeLast(Math.Max(known, MinTimeSteps))];
        var max = Math.Max(values.Max() ?? 0, double.Epsilon);
        var path = new StringBuilder();
        var area = new StringBuilder();
        for (int first = 0, next; first < values.Count; first = next + 1)
        {
            next = first;
            while (next < values.Count && values[next] is not null)
            {
                next++;
            }

            if (next - first > 1)
            {
                var points =
                    Enumerable.Range(first, next - first).Select(index => Invariant($"{X(index)} {Y(values[index]!.Value)}"));
                var run = string.Join('L', points);
                path.Append('M').Append(run);
                area.Append(Invariant($"M{X(first)} {Height}L")).Append(run).Append(Invariant($"L{X(next - 1)} {Height}Z"));
            }
        }

        return new(path.ToString(), area.ToString());

        double X(int index) => Math.Round((double)Width * index / (values.Count - 1), 1);

        double Y(double value) => Math.Round(Height - Margin - ((Height - (2 * Margin)) * value / max), 1);
    }
}
