using DaprDynamo.Portal.Components.Charts;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>Describes a chart that the metrics page shows only if it has something to plot.</summary>
/// <param name="Title">The heading.</param>
/// <param name="Unit">The unit of the values.</param>
/// <param name="Lines">The data series.</param>
/// <param name="Explanation">A short description next to the title; null for none.</param>
public sealed record DetailChart(string Title, ChartUnit Unit, IReadOnlyList<ChartLine> Lines, string? Explanation = null)
{
    /// <inheritdoc cref="LineChart.TracesQuery"/>
    public string? TracesQuery { get; init; }

    /// <summary>The message for values that are all zero, if that is a fault; null if it only means that a feature is unused.</summary>
    public string? ZeroWarning { get; init; }

    /// <summary>Whether the chart has nothing to show.</summary>
    public bool IsEmpty => ZeroWarning is null ? Lines.All(line => line.IsEmptyOrZero) : Lines.Count == 0;
}
