using System.Globalization;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>The appearance of a data series. Dashes and end markers differ too, so that color is not the only cue.</summary>
/// <param name="ColorClass">The CSS class that sets the color, as the variable <c>--series</c> or <c>--node</c>.</param>
/// <param name="Pattern">The dash pattern and the end marker, from 0 (a solid line with a dot) to 3.</param>
public sealed record SeriesStyle(string ColorClass, int Pattern)
{
    // The number of CSS classes series-hue-N in app.css. None of their colors is a node's color.
    private const int HueCount = 12;

    // The hash's seed. It was chosen so that twelve operations get different colors.
    private const uint OperationHashSeed = 359_323;

    // The order in which series without a style take the hues. The most distinct hues come first.
    private static readonly int[] HuesByPosition = [1, 10, 0, 8, 3, 5, 4, 11];

    private static readonly string[] Shapes =
    [
        "M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0Z",
        "M-4-4h8v8h-8Z",
        "M0-4.8 4.8 4H-4.8Z",
        "M0-5.2 5.2 0 0 5.2-5.2 0Z",
    ];

    /// <summary>A dashed line in the text color, for a series that is shown among nodes but is not a node.</summary>
    public static SeriesStyle Neutral { get; } = OfHue(3, 1);

    /// <summary>The SVG path of the end marker, centered on the origin.</summary>
    public string Shape => Shapes[Pattern];

    /// <summary>Returns the default style of a series, from its zero-based position in its chart.</summary>
    public static SeriesStyle OfPosition(int index) => OfHue(HuesByPosition[index % HuesByPosition.Length], index % Shapes.Length);

    /// <summary>
    /// Returns an operation's style. It is a hash of the name, so it does not depend on which other operations occur, and the portal needs
    /// no list of operations.
    /// </summary>
    public static SeriesStyle OfOperation(string operation)
    {
        // All hues are taken, so transactions share that of the rarest operation, the delete by prefix.
        if (operation == KeyOperationNames.Transaction)
        {
            return OfOperation(KeyOperationNames.DeletePrefix) with { Pattern = 0 };
        }

        // Use the steps of FNV-1a, because string.GetHashCode differs between processes. Its upper bits are the better mixed ones.
        var hash = (int)(operation.Aggregate(OperationHashSeed, static (hash, letter) => (hash ^ letter) * 16777619u) >> 12);
        return OfHue(hash % HueCount, hash / HueCount % Shapes.Length);
    }

    /// <summary>Returns an HTTP status code's style. Failures (5xx) are solid lines, and rejections (4xx) are dashed lines.</summary>
    public static SeriesStyle OfHttpStatus(int status) => OfHue(Math.Abs(status % HueCount), status >= 500 ? 0 : 1);

    /// <summary>Returns a node's style, with the color that the node has on every page.</summary>
    public static SeriesStyle OfNode(string nodeId) => new(NodePalette.ClassOf(nodeId), 0);

    private static SeriesStyle OfHue(int hue, int pattern) =>
        new(string.Create(CultureInfo.InvariantCulture, $"series-hue-{hue}"), pattern);
}
