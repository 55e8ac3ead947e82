using System.Globalization;
using System.Text;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>A data series of a line chart, with one value per time step.</summary>
/// <param name="Name">The name in the legend.</param>
/// <param name="Values">The values, oldest first; null for missing data.</param>
public sealed record ChartLine(string Name, IReadOnlyList<double?> Values)
{
    /// <summary>The width and height of the paths' SVG coordinate system. Charts scale it to the available space.</summary>
    internal const int ViewBoxSize = 1000;

    /// <summary>The appearance; null to choose it by the position in the chart.</summary>
    public SeriesStyle? Style { get; init; }

    /// <summary>The last value; null if it is missing.</summary>
    public double? Last => Values.Count == 0 ? null : Values[^1];

    /// <summary>Whether all values are missing or zero.</summary>
    public bool IsEmptyOrZero => Values.All(static value => value is null or 0);

    /// <summary>Returns whether another series has the same name, style and values.</summary>
    internal bool HasSameData(ChartLine other) => Name == other.Name && Style == other.Style && Values.SequenceEqual(other.Values);

    /// <summary>Returns the series as an SVG path, with gaps for missing data. An isolated value becomes a short dash.</summary>
    internal string ToSvgLinePath(ChartScale scale)
    {
        var path = new StringBuilder();
        var run = new List<(double X, double Value)>();
        var width = Math.Max(1, Values.Count - 1);
        for (var index = 0; index <= Values.Count; index++)
        {
            if (index < Values.Count && Values[index] is { } value)
            {
                run.Add(((double)index * ViewBoxSize / width, value));
            }
            else if (run.Count > 0)
            {
                AppendRun(path, run, scale);
                run.Clear();
            }
        }

        return path.ToString();
    }

    private static void AppendRun(StringBuilder path, List<(double X, double Value)> run, ChartScale scale)
    {
        Append(path, 'M', run[0].X - (run.Count == 1 ? 1 : 0), run[0].Value, scale);
        foreach (var (x, value) in run.Count == 1 ? run : run.Skip(1))
        {
            Append(path, 'L', x, value, scale);
        }
    }

    private static void Append(StringBuilder path, char command, double x, double value, ChartScale scale) => path.Append(
        CultureInfo.InvariantCulture, $"{command}{Math.Max(0, x):0.#} {(1 - scale.PositionOf(value)) * ViewBoxSize:0.#}");
}
