using System.Globalization;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Assigns each node one of eight hues. The hue depends only on the ID (its trailing number, or else a hash), so membership
/// changes do not affect it. Nodes can share a hue, so pages always show a name with it.
/// </summary>
public static class NodePalette
{
    /// <summary>The number of hues, defined by the CSS classes <c>node-hue-0</c> to <c>node-hue-7</c>.</summary>
    public const int HueCount = 8;

    /// <summary>
    /// Returns the CSS class that sets the node's color (<c>--node</c>) and the text color on top of it (<c>--on-node</c>).
    /// </summary>
    public static string ClassOf(string nodeId)
    {
        return string.Create(CultureInfo.InvariantCulture, $"node-hue-{(TrailingNumberOrHashOf(nodeId) + HueCount - 1) % HueCount}");
    }

    /// <summary>Abbreviates a node ID for the ring diagram, to its trailing number or its first two characters.</summary>
    public static string ShortNameOf(string nodeId)
    {
        var digits = TrailingDigits(nodeId);
        return digits.Length is > 0 and <= 3 ? digits : nodeId[..Math.Min(2, nodeId.Length)];
    }

    /// <summary>Compares node IDs in natural order, so that node-2 precedes node-10.</summary>
    public static Comparer<string> NaturalOrder { get; } = Comparer<string>.Create(static (one, other) =>
        one.Length != other.Length && WithoutDigits(one) == WithoutDigits(other)
            ? one.Length.CompareTo(other.Length)
            : string.CompareOrdinal(one, other));

    private static uint TrailingNumberOrHashOf(string nodeId)
    {
        if (uint.TryParse(TrailingDigits(nodeId), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < 10_000)
        {
            return number;
        }

        // Use FNV-1a, because string.GetHashCode differs between processes.
        return nodeId.Aggregate(2166136261u, (hash, letter) => (hash ^ letter) * 16777619u) % 10_000;
    }

    private static string TrailingDigits(string nodeId) => nodeId[WithoutDigits(nodeId).Length..];

    private static string WithoutDigits(string nodeId) => nodeId.TrimEnd('0', '1', '2', '3', '4', '5', '6', '7', '8', '9');
}
