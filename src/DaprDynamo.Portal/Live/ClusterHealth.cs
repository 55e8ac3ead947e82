using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>The overall health of the cluster, ordered from best to worst.</summary>
public enum HealthLevel
{
    /// <summary>All keys are fully replicated, and no work is pending.</summary>
    Healthy,

    /// <summary>The cluster serves clients, but has a fault or pending work.</summary>
    Degraded,

    /// <summary>Some keys have fewer usable replicas than the read or write quorum.</summary>
    AtRisk,

    /// <summary>The portal cannot get the cluster's state from any node.</summary>
    Unreachable,
}

/// <summary>One reason why the cluster is not healthy.</summary>
/// <param name="Text">The message, without a final period.</param>
/// <param name="Href">The relative URL of the page with details.</param>
public sealed record HealthReason(string Text, string Href);

/// <summary>The cluster's health level and the reasons for it.</summary>
/// <param name="Level">The overall health.</param>
/// <param name="Reasons">The reasons, most severe first; empty if the cluster is healthy.</param>
public sealed record ClusterHealth(HealthLevel Level, IReadOnlyList<HealthReason> Reasons)
{
    private const string ClusterPagePath = "cluster";

    /// <summary>Evaluates the cluster's health; returns null until a node has reported the cluster's state.</summary>
    /// <param name="cluster">The current snapshot.</param>
    /// <param name="failuresLastMinute">The number of requests that failed with a server-side error in the last minute.</param>
    public static ClusterHealth? Evaluate(ClusterSnapshot cluster, long failuresLastMinute)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.Error is { } error)
        {
            return new(HealthLevel.Unreachable, [new(error.TrimEnd('.'), ClusterPagePath)]);
        }

        if (cluster is not { Ring: { } ring, Members: { } members })
        {
            return null;
        }

        var present = members.Members.Where(member => member.IsPresent()).ToList();
        var unresponsive = present.Where(member => !member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId)))
            .Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);
        if (unresponsive.Count == present.Count)
        {
            return new(HealthLevel.Unreachable, [new("No node is responding", ClusterPagePath)]);
        }

        // Count removed members as unusable replicas. They stay in the preference lists until other nodes have copied their partitions.
        var removed = members.Members.Where(member => member is { IsRemoved: true, State: not MemberState.Left })
            .Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);
        var impaired =
            present.Where(member => !unresponsive.Contains(member.NodeId) && member.GetHealthProblemLabel() is not null).ToList();
        var unusable = unresponsive.Concat(removed).Concat(impaired.Select(member => member.NodeId)).ToHashSet(StringComparer.Ordinal);
        var reasons = new List<HealthReason>();
        var minCopies = ring.PreferenceLists.Count == 0
            ? 0
            : ring.PreferenceLists.Min(owners => owners.Count(owner => !unusable.Contains(owner)));
        if (ring.Members.Count < ring.Replicas)
        {
            reasons.Add(
                new($"Every key has {FormatReplicas(ring.Members.Count)} instead of the configured {ring.Replicas}", ClusterPagePath));
        }

        if (unresponsive.Count > 0)
        {
            var names = string.Join(", ", unresponsive.Order(StringComparer.Ordinal));
            reasons.Add(new($"{names} {(unresponsive.Count == 1 ? "is" : "are")} not responding", ClusterPagePath));
            reasons.Add(new($"Some keys have {FormatReplicas(minCopies)} available", ClusterPagePath));
        }

        reasons.AddRange(impaired.Select(member =>
            new HealthReason(
                $"{member.NodeId}: {member.GetHealthProblemLabel()}", $"{ClusterPagePath}/{Uri.EscapeDataString(member.NodeId)}")));
        reasons.AddRange(removed.Select(nodeId => new HealthReason(
            $"{nodeId} is being removed: other nodes are copying its data", $"{ClusterPagePath}/{Uri.EscapeDataString(nodeId)}")));
        reasons.AddRange(
            present.Where(IsMemberInTransition).Select(member =>
                new HealthReason($"{member.NodeId} {DescribeChange(member)}", $"{ClusterPagePath}/{Uri.EscapeDataString(member.NodeId)}")));
        AddPendingWorkReasons(reasons, cluster, failuresLastMinute);
        var isAtRisk = minCopies < Math.Max(ring.ReadQuorum, ring.WriteQuorum);
        if (isAtRisk)
        {
            return new(HealthLevel.AtRisk, reasons);
        }

        return new(reasons.Count > 0 ? HealthLevel.Degraded : HealthLevel.Healthy, reasons);
    }

    /// <summary>Estimates the number of keys with siblings: the sum of the nodes' counts, divided by the replication factor.</summary>
    public static long EstimateConflicts(ClusterSnapshot cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var counted = cluster.Nodes.Values.Sum(node => node.Stats?.Store.Conflicts ?? 0);
        var copies = Math.Clamp(cluster.Ring?.Members.Count ?? 1, 1, cluster.Ring?.Replicas ?? 1);

        // Divide the nodes' total by the number of replicas, so that each conflicting key is counted once. Round up, so that a conflict on
        // only one replica still counts.
        return (counted + copies - 1) / copies;
    }

    private static void AddPendingWorkReasons(List<HealthReason> reasons, ClusterSnapshot cluster, long failuresLastMinute)
    {
        if (failuresLastMinute > 0)
        {
            reasons.Add(new($"{FormatCount(failuresLastMinute, "request")} failed in the last minute", "traces?failures=1"));
        }

        var hints = cluster.Nodes.Values.Where(node => node.Feed == FeedState.Live)
            .Sum(node => node.Stats?.Hints.Pending.Values.Sum() ?? 0);
        if (hints > 0)
        {
            reasons.Add(new($"{FormatCount(hints, "hint")} pending delivery", ClusterPagePath));
        }

        if (EstimateConflicts(cluster) is > 0 and var conflicts)
        {
            reasons.Add(new($"{FormatCount(conflicts, "key")} {(conflicts == 1 ? "has" : "have")} conflicting values", "keys?conflicts=1"));
        }
    }

    private static bool IsMemberInTransition(MemberResponse member) => member is not { State: MemberState.Ready, Phase: ChangePhase.None };

    private static string DescribeChange(MemberResponse member) => member.State switch
    {
        MemberState.Leaving => "is leaving",
        MemberState.Ready => "is rebalancing",
        _ => "is joining",
    };

    private static string FormatReplicas(int count) => count == 1 ? "1 replica" : $"{count} replicas";

    private static string FormatCount(long count, string noun) =>
        FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
