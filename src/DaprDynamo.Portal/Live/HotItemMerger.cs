using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Merges the nodes' most used keys, prefixes and callers. It adds rates, because each node counts over its own window.</summary>
internal static class HotItemMerger
{
    private const int MaxItems = 20;

    // A window of a few milliseconds, right after a node's start, would turn a single request into a huge rate.
    private const double MinWindowSeconds = 1;

    private static readonly HotListResponse NotReported = new(Total: 0, Items: [], MaxUnlistedCount: 0);

    /// <summary>Merges the reports of the responsive nodes.</summary>
    internal static HotItems Merge(IEnumerable<HotStatsResponse> nodeReports)
    {
        var reports = nodeReports.Where(static report => report.Keys.Total + report.Callers.Total > 0 || report.Contended?.Total > 0)
            .ToList();
        if (reports.Count == 0)
        {
            return HotItems.None;
        }

        return new(
            MergeLists(reports, static report => report.Keys),
            MergeLists(reports, static report => report.Prefixes),
            MergeLists(reports, static report => report.Callers))
        {
            Contended = MergeLists(reports, static report => report.Contended ?? NotReported),
            WindowSeconds = reports.Max(static report => report.WindowSeconds),
        };
    }

    private static List<HotItem> MergeLists(List<HotStatsResponse> reports, Func<HotStatsResponse, HotListResponse> selectList)
    {
        var lists = reports.ConvertAll(report => (List: selectList(report), Seconds: Math.Max(MinWindowSeconds, report.WindowSeconds)));
        var totalPerSecond = lists.Sum(static node => node.List.Total / node.Seconds);
        return
        [
            .. lists.SelectMany(static node => node.List.Items).Select(static item => item.Name).Distinct(StringComparer.Ordinal)
                .Select(MergeItem)
                .OrderByDescending(static item => item.PerSecond).ThenBy(static item => item.Name, StringComparer.Ordinal).Take(MaxItems),
        ];

        HotItem MergeItem(string name)
        {
            // A node that does not list the name may still have served it, up to the node's bound for unlisted names.
            var counts = lists.ConvertAll(node => (
                Item: node.List.Items.FirstOrDefault(item => item.Name == name) ?? new(name, 0, node.List.MaxUnlistedCount), node.Seconds));
            var perSecond = counts.Sum(static node => node.Item.Count / node.Seconds);
            var share = totalPerSecond > 0 ? Math.Min(1, perSecond / totalPerSecond) : 0;
            return new(name, perSecond, counts.Sum(static node => node.Item.MaxError / node.Seconds), share);
        }
    }
}
