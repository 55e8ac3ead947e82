using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;

namespace DaprDynamo.Backup.Transfer;

/// <summary>A reason why a page of a listing may lack acknowledged writes.</summary>
/// <param name="Kind">The kind of reason, which decides whether waiting can help.</param>
/// <param name="Description">The reason, as a sentence.</param>
internal sealed record CoverageGap(CoverageGapKind Kind, string Description)
{
    /// <summary>Returns the gaps of a page that was requested from all replicas; empty if the page is complete.</summary>
    /// <param name="coverage">What the node reported; null if the request to read all replicas has not reached it.</param>
    /// <param name="isFirstPage">
    /// Whether this is the first page. Hints matter only there: once no node has any, all earlier writes are on their replicas, and later
    /// hints hold only writes that were made after the listing began.
    /// </param>
    internal static List<CoverageGap> Of(ReplicaCoverageResponse? coverage, bool isFirstPage)
    {
        if (coverage is null)
        {
            return [new(CoverageGapKind.UnknownCoverage, "The response does not say which replicas were read.")];
        }

        List<CoverageGap> gaps =
            [.. coverage.UnreadNodes.Select(static nodeId => new CoverageGap(CoverageGapKind.UnreadNode, $"{nodeId} could not be read."))];
        if (coverage.HasUnreadPartitions)
        {
            gaps.Add(new(CoverageGapKind.UnreadNode, "Some keys are missing, because none of their replicas could be read."));
        }

        if (coverage.UnreadKey is { } key)
        {
            gaps.Add(new(CoverageGapKind.UnreadKey, DescribeUnreadKeys(key, count: 1)));
        }

        if (coverage.LostRecords > 0)
        {
            gaps.Add(new(CoverageGapKind.LostRecords, DescribeLostRecords(coverage.LostRecords)));
        }

        if (isFirstPage && coverage.PendingHints > 0)
        {
            var writes = coverage.PendingHints == 1 ? "1 write has" : $"{coverage.PendingHints:N0} writes have";
            gaps.Add(new(CoverageGapKind.PendingHints, $"{writes} not reached every replica yet (pending hints)."));
        }

        return gaps;
    }

    /// <summary>Returns a sentence about records whose keys are missing from every listing, as if they had been deleted.</summary>
    internal static string DescribeLostRecords(long count) =>
        $"The cluster has lost {CountText.Of(count, "corrupt record")}; see 'daprdynamo lost-records'.";

    /// <summary>Returns a sentence about one or more keys that no replica could read.</summary>
    internal static string DescribeUnreadKeys(string firstKey, long count) => count == 1
        ? $"No replica could read the key '{firstKey}'."
        : $"No replica could read {count:N0} keys, of which the first is '{firstKey}'.";
}

/// <summary>The kinds of <see cref="CoverageGap"/>.</summary>
internal enum CoverageGapKind
{
    /// <summary>Fallback nodes hold writes that they have yet to deliver to the replicas.</summary>
    PendingHints,

    /// <summary>A node is down, or cannot serve its data.</summary>
    UnreadNode,

    /// <summary>None of a key's replicas could read it.</summary>
    UnreadKey,

    /// <summary>Records were corrupt on every replica. An operator must acknowledge the loss, so waiting does not help.</summary>
    LostRecords,

    /// <summary>A proxy, for example, has dropped the request to read all replicas, so waiting does not help.</summary>
    UnknownCoverage,
}
