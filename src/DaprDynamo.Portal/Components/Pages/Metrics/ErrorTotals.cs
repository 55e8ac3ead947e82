using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Metrics;

/// <summary>The numbers of failed and rejected requests in a time range, by source and HTTP status.</summary>
/// <param name="Statuses">The statuses that occur, in ascending order. They may include <see cref="UnreportedStatus"/>.</param>
/// <param name="Sources">The nodes that returned errors, followed by the portal if it returned any.</param>
public sealed record ErrorTotals(IReadOnlyList<int> Statuses, IReadOnlyList<SourceErrors> Sources)
{
    /// <summary>Stands for failures without a status, which the history of earlier portals can contain.</summary>
    public const int UnreportedStatus = 599;

    /// <summary>Sums the errors of a range, which is represented as a single time step.</summary>
    public static ErrorTotals Of(ActivityStep total)
    {
        List<SourceErrors> sources =
        [
            .. total.Nodes.OrderBy(node => node.IsPortal).ThenBy(node => node.NodeId, NodePalette.NaturalOrder)
                .Select(node => new SourceErrors(node.NodeId, CountByStatus(node.Counters)))
                .Where(source => source.Total > 0),
        ];
        return new([.. sources.SelectMany(source => source.CountsByStatus.Keys).Distinct().Order()], sources);
    }

    /// <summary>Returns the text for a status in legends and column headers.</summary>
    public static string LabelOf(int status) => status == UnreportedStatus ? "5xx" : DisplayFormat.Count(status);

    /// <summary>Returns what a status means for a request to the key API.</summary>
    public static string MeaningOf(int status) => status switch
    {
        401 => "No valid token",
        403 => "Not allowed",
        429 => "Too many requests",
        502 => "Bad response from a node",
        503 => "Unavailable or overloaded",
        504 => "Too few responses",
        507 => "Disk full",
        UnreportedStatus => "Status not recorded",
        _ => "Server error",
    };

    /// <summary>Returns the numbers of errors by status, without the statuses that did not occur.</summary>
    internal static Dictionary<int, long> CountByStatus(ActivityCounters counters)
    {
        var counts = counters.ErrorsByStatus.ToDictionary();

        var unreported = counters.Failures + counters.Rejected - counts.Values.Sum();
        if (unreported > 0)
        {
            counts[UnreportedStatus] = counts.GetValueOrDefault(UnreportedStatus) + unreported;
        }

        return counts;
    }
}

/// <summary>The errors that one node, or the portal, returned.</summary>
/// <param name="SourceId">The node's ID, or <see cref="NodeStep.PortalId"/>.</param>
/// <param name="CountsByStatus">The number of errors per HTTP status.</param>
public sealed record SourceErrors(string SourceId, IReadOnlyDictionary<int, long> CountsByStatus)
{
    /// <summary>The number of errors with any status.</summary>
    public long Total => CountsByStatus.Values.Sum();
}
