using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>
/// Decides for each node whether the portal may call it safe to stop. A node's own "safe" is not enough, because it can be older than a
/// failure that another node has reported.
/// </summary>
internal static class StopVerdicts
{
    /// <summary>Returns the verdict of each responsive member, by node ID. It is unknown if the member has no current verdict.</summary>
    internal static Dictionary<string, SafetyVerdict> Of(ClusterSnapshot cluster)
    {
        var current = cluster.GetCurrentSafety();
        var results = ListResponsiveIds(cluster)
            .ToDictionary(nodeId => nodeId, nodeId => current.GetValueOrDefault(nodeId)?.Stop, StringComparer.Ordinal);
        var neededIds = FindNeededNodeIds(cluster, results.Values.OfType<SafetyResponse>());
        var hasLostQuorum = cluster.Ring is { } ring && ReplicaAvailability.Of(cluster).CountCopiesBelowQuorum(ring).Count > 0;
        return results.ToDictionary(
            node => node.Key,
            node => hasLostQuorum || neededIds.Contains(node.Key) ? SafetyVerdict.Unsafe : node.Value?.Verdict ?? SafetyVerdict.Unknown,
            StringComparer.Ordinal);
    }

    /// <summary>Returns the present members that respond, in the order of the member list.</summary>
    internal static List<string> ListResponsiveIds(ClusterSnapshot cluster) =>
    [
        .. (cluster.Members?.Members ?? [])
            .Where(member => member.IsPresent() && member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId)))
            .Select(member => member.NodeId),
    ];

    /// <summary>
    /// Returns the nodes that must keep running according to the given results of stop checks. If a partition cannot spare the node that
    /// ran a check, it cannot spare any of its other available replicas either.
    /// </summary>
    internal static HashSet<string> FindNeededNodeIds(ClusterSnapshot cluster, IEnumerable<SafetyResponse> results)
    {
        var lists = cluster.Ring?.PreferenceLists ?? [];
        var availability = ReplicaAvailability.Of(cluster);
        return results.Where(result => result.Verdict == SafetyVerdict.Unsafe).SelectMany(result => result.PartitionsAtRisk).Distinct()
            .SelectMany(partition => (lists.ElementAtOrDefault(partition) ?? []).Where(id => availability.IsAvailable(id, partition)))
            .ToHashSet(StringComparer.Ordinal);
    }
}
