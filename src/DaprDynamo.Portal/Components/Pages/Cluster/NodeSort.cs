using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>The sort order of the node list. In the URL it is a column name, prefixed with <c>-</c> for descending order.</summary>
/// <param name="Column">The column name; null to sort by node ID.</param>
/// <param name="IsDescending">Whether the largest value comes first.</param>
internal sealed record NodeSort(string? Column, bool IsDescending)
{
    private static readonly Dictionary<string, Func<MemberView, double>> Columns = new(StringComparer.Ordinal)
    {
        ["uptime"] = static view => view.Node?.Stats?.UptimeSeconds ?? 0,
        ["load"] = static view => view.StoredPartitionCount,
        ["keys"] = static view => view.Node?.Stats?.Store.LiveKeys ?? 0,
        ["disk"] = static view => view.Node?.Stats?.Store.SizeBytes ?? 0,
        ["full"] = static view => view.Member.DiskUsedPercent ?? 0,
        ["p99"] = static view => view.P99Ms ?? 0,
        ["hints"] = static view => view.IncomingHints + (view.OutgoingHints ?? 0),
    };

    /// <summary>Parses the <c>sort</c> query parameter. An unknown column sorts by node ID.</summary>
    internal static NodeSort Parse(string? text) =>
        text?.TrimStart('-') is { } column && Columns.ContainsKey(column)
            ? new(column, text.StartsWith('-'))
            : new(null, IsDescending: false);

    /// <summary>
    /// Returns the value of the <c>sort</c> query parameter after a click on a column header. Clicks cycle through descending, ascending
    /// and unsorted.
    /// </summary>
    internal string? NextSortParameter(string column)
    {
        if (Column != column)
        {
            return "-" + column;
        }

        return IsDescending ? column : null;
    }

    internal IEnumerable<MemberView> Apply(IEnumerable<MemberView> views)
    {
        if (Column is not { } column)
        {
            return views.OrderBy(view => view.Member.NodeId, NodePalette.NaturalOrder);
        }

        var sorted = IsDescending ? views.OrderByDescending(Columns[column]) : views.OrderBy(Columns[column]);
        return sorted.ThenBy(view => view.Member.NodeId, NodePalette.NaturalOrder);
    }
}
