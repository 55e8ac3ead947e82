using System.Globalization;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>The view model of the round trip from one node to another.</summary>
/// <param name="Text">The short text for a cell of the matrix: the milliseconds, or a symbol.</param>
/// <param name="Description">The text with its unit, or the reason why there is no figure.</param>
/// <param name="CssClass">The class that shades the cell.</param>
/// <param name="SortMs">The round trip in milliseconds; infinity if the peer does not respond, and 0 if it is unknown.</param>
internal sealed record RoundTripCell(string Text, string Description, string CssClass, double SortMs)
{
    /// <summary>The round trip, in milliseconds, from which a cell is shaded as slow.</summary>
    internal const double SlowMs = 20;

    /// <summary>The round trip, in milliseconds, from which a cell is shaded as very slow.</summary>
    internal const double VerySlowMs = 100;

    internal static RoundTripCell Of(NodeReport? sender, string peerId) => sender?.LinkTo(peerId) switch
    {
        { IsSuspect: true } => new("×", "no response", "lost", double.PositiveInfinity),
        { RoundTrip.P50Ms: var ms } => new(
            ms < 1 ? "<1" : ms.ToString("0", CultureInfo.InvariantCulture), DiagnosticsFormat.Milliseconds(ms), CssClassOf(ms), ms),
        _ => new("?", DiagnosticsFormat.DescribeAbsence(sender), "unknown", 0),
    };

    private static string CssClassOf(double ms) => ms switch
    {
        >= VerySlowMs => "very-slow",
        >= SlowMs => "slow",
        _ => "fast",
    };
}
