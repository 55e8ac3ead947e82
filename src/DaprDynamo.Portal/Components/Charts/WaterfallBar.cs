using DaprDynamo.Portal.Components.Shared;
using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>A row of a <see cref="WaterfallChart"/>.</summary>
/// <param name="Id">Identifies the row across updates.</param>
/// <param name="Start">The bar's start on the chart's scale.</param>
/// <param name="End">The bar's end; null to extend it to the edge.</param>
/// <param name="Kind">Selects the bar's color in the chart's style sheet.</param>
public sealed record WaterfallBar(int Id, RenderFragment Label, double Start, double? End, string Kind, string Duration)
{
    public int Level { get; init; }

    /// <summary>The outcome beside the label; null for none.</summary>
    public (Tone Tone, string Label)? Outcome { get; init; }

    /// <summary>The button that hides the rows below this one; null for none.</summary>
    public (string Label, bool IsFolded)? Fold { get; init; }

    public bool IsCritical { get; init; }

    /// <summary>Whether the bar is pale, because nothing waited for its end or it has none.</summary>
    public bool IsPale { get; init; }

    public bool HasFailed { get; init; }
}

/// <summary>A vertical line across a <see cref="WaterfallChart"/>.</summary>
/// <param name="Style">The CSS class of the line and its label.</param>
public sealed record WaterfallMarker(string Style, string Label, double At);
