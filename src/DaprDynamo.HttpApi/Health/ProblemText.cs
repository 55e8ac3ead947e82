using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Formats the measurements and nodes in a problem's text.</summary>
public static class ProblemText
{
    private const double BytesPerMebibyte = 1024 * 1024;
    private const int MaxListedNodes = 4;

    public static string Percent(double share) => FormattableString.Invariant($"{100 * share:0} %");

    public static string Milliseconds(double ms) => FormattableString.Invariant($"{ms:N0} ms");

    public static string Size(double bytes) => bytes < 1024 * BytesPerMebibyte
        ? FormattableString.Invariant($"{bytes / BytesPerMebibyte:N0} MiB")
        : FormattableString.Invariant($"{bytes / BytesPerMebibyte / 1024:N1} GiB");

    /// <summary>Lists nodes, such as "a, b and c". A long list is shortened to "a, b, c and 9 other nodes".</summary>
    /// <param name="nodeIds">The nodes; at least one.</param>
    /// <param name="conjunction">The word before the last item.</param>
    public static string ListNodes(IReadOnlyList<string> nodeIds, string conjunction = "and")
    {
        var namedCount = nodeIds.Count > MaxListedNodes ? MaxListedNodes - 1 : nodeIds.Count - 1;
        var last = nodeIds.Count > MaxListedNodes ? CountText.Of(nodeIds.Count - namedCount, "other node") : nodeIds[^1];
        return namedCount == 0 ? last : $"{string.Join(", ", nodeIds.Take(namedCount))} {conjunction} {last}";
    }

    internal static string Partitions(int count, RingResponse ring) =>
        FormattableString.Invariant($"{count:N0} of {ring.Partitions:N0} partitions");
}
