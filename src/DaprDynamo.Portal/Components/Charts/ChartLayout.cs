using System.Runtime.CompilerServices;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>
/// The scale, SVG paths and texts of a chart's series. They cost most of a render, so all pages that show the series share them.
/// </summary>
internal sealed class ChartLayout
{
    private static readonly ConditionalWeakTable<IReadOnlyList<ChartLine>, ChartLayout> LayoutsByLines = [];

    private readonly ChartUnit _unit;
    private readonly bool _isLogarithmic;

    private ChartLayout(IReadOnlyList<ChartLine> lines, ChartUnit unit, bool isLogarithmic)
    {
        _unit = unit;
        _isLogarithmic = isLogarithmic;
        var values = lines.SelectMany(line => line.Values).OfType<double>().ToList();
        var largest = values.DefaultIfEmpty(0).Max();
        IsEmptyOrZero = lines.All(line => line.IsEmptyOrZero);
        Scale = isLogarithmic && largest > 0
            ? ChartScale.Logarithmic(values.Where(value => value > 0).Min(), largest)
            : ChartScale.FromZero(largest, minStep: unit is ChartUnit.Count or ChartUnit.Bytes ? 1 : 0, isBinary: unit == ChartUnit.Bytes);
        Series =
        [
            .. lines.Select((line, index) => new SeriesLayout(
                line,
                line.Style ?? SeriesStyle.OfPosition(index),
                IsEmptyOrZero ? "" : line.ToSvgLinePath(Scale),
                string.Join('|', line.Values.Select(value => unit.Format(value))))),
        ];
        var latestValues = string.Join(", ", lines.Select(line => $"{line.Name} {unit.Format(line.Last)}"));
        Description = $"{latestValues}. Maximum: {unit.Format(largest)}.";
    }

    /// <summary>Whether all values of all series are missing or zero.</summary>
    internal bool IsEmptyOrZero { get; }

    internal ChartScale Scale { get; }

    internal IReadOnlyList<SeriesLayout> Series { get; }

    /// <summary>The latest values and the maximum, for screen readers.</summary>
    internal string Description { get; }

    /// <summary>Returns the layout of a list of series, which must never change afterwards.</summary>
    internal static ChartLayout Of(IReadOnlyList<ChartLine> lines, ChartUnit unit, bool isLogarithmic)
    {
        var cached = LayoutsByLines.GetValue(lines, _ => new ChartLayout(lines, unit, isLogarithmic));
        return cached._unit == unit && cached._isLogarithmic == isLogarithmic ? cached : new ChartLayout(lines, unit, isLogarithmic);
    }
}

/// <summary>One series, prepared for rendering.</summary>
/// <param name="Line">The data.</param>
/// <param name="Style">The appearance.</param>
/// <param name="SvgPath">The line as an SVG path.</param>
/// <param name="FormattedValues">All values with their unit, separated by <c>|</c>. The crosshair's script reads them.</param>
internal sealed record SeriesLayout(ChartLine Line, SeriesStyle Style, string SvgPath, string FormattedValues);
