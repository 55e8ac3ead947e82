using DaprDynamo.Backup.Text;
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

/// <summary>
/// The cluster's health level and the reasons for it. Keys with conflicting values are no reason: concurrent writes create them in a
/// faultless cluster. Instances are equal if their content is.
/// </summary>
/// <param name="Level">The overall health.</param>
/// <param name="Reasons">The reasons, most severe first; empty if the cluster is healthy.</param>
public sealed record ClusterHealth(HealthLevel Level, IReadOnlyList<HealthReason> Reasons)
{
    private const string ClusterPagePath = "cluster";
    private const string OverviewPagePath = "./";

    /// <summary>Whether a node can fail without making keys unavailable.</summary>
    public DataSafety Safety { get; init; } = DataSafety.Checking;

    /// <summary>Where and why conditional writes fail; empty if the portal knows of no obstacle.</summary>
    public IReadOnlyList<ConditionalWriteOutage> ConditionalWriteOutages { get; init; } = [];

    /// <summary>Evaluates the cluster's health; returns null until a node has reported the cluster's state.</summary>
    /// <param name="cluster">The current snapshot.</param>
    /// <param name="failuresLastMinute">The number of requests that failed with a server-side error in the last minute.</param>
    public static ClusterHealth? Evaluate(ClusterSnapshot cluster, long failuresLastMinute)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.Error is { } error)
        {
            return new(HealthLevel.Unreachable, [new(error.TrimEnd('.'), ClusterPagePath)]) { Safety = DataSafety.Of(cluster) };
        }

        if (cluster is not { Ring: { } ring, Members: { } members })
        {
            return null;
        }

        if (!members.Members.Any(member => member.IsPresent() && member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId))))
        {
            return new(HealthLevel.Unreachable, [new("No node is responding", ClusterPagePath)]) { Safety = DataSafety.Of(cluster) };
        }

        var minCopies = ReplicaAvailability.Of(cluster).CountCopies(ring.PreferenceLists).DefaultIfEmpty(0).Min();
        var outages = ConditionalWriteOutage.FindAll(cluster, ring, members);
        List<HealthReason> reasons =
        [
            .. ListMissingReplicas(cluster, ring, members, minCopies),
            .. outages.Select(outage => new HealthReason(outage.Headline, OverviewPagePath)),
            .. members.Members.SelectMany(member => ListMemberProblems(member, cluster.Nodes.GetValueOrDefault(member.NodeId))),
            .. ListPendingWork(cluster, failuresLastMinute),
        ];
        var levelWithQuorums = reasons.Count > 0 ? HealthLevel.Degraded : HealthLevel.Healthy;
        var level = minCopies < Math.Max(ring.ReadQuorum, ring.WriteQuorum) ? HealthLevel.AtRisk : levelWithQuorums;
        return new(level, reasons) { Safety = DataSafety.Of(cluster), ConditionalWriteOutages = outages };
    }

    /// <inheritdoc/>
    public bool Equals(ClusterHealth? other) => other is not null && Level == other.Level && Safety == other.Safety
        && Reasons.SequenceEqual(other.Reasons) && ConditionalWriteOutages.SequenceEqual(other.ConditionalWriteOutages);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Level, Safety, Reasons.Count);

    private static IEnumerable<HealthReason> ListMissingReplicas(
        ClusterSnapshot cluster, RingResponse ring, MembersResponse members, int minCopies)
    {
        if (ring.Members.Count < ring.Replicas)
        {
            var replicas = CountText.Of(ring.Members.Count, "replica");
            yield return new($"Every key has {replicas} instead of the configured {ring.Replicas}", ClusterPagePath);
        }

        var unresponsiveIds = members.Members
            .Where(member => member.IsPresent() && !member.IsResponsive(cluster.Nodes.GetValueOrDefault(member.NodeId)))
            .Select(member => member.NodeId).ToList();
        if (unresponsiveIds.Count > 0)
        {
            yield return new($"{HealthWording.Subject(unresponsiveIds, "is", "are")} not responding", ClusterPagePath);
            yield return new($"Some keys have {CountText.Of(minCopies, "replica")} available", ClusterPagePath);
        }
    }

    private static IEnumerable<HealthReason> ListMemberProblems(MemberResponse member, NodeSnapshot? node)
    {
        var href = $"{ClusterPagePath}/{Uri.EscapeDataString(member.NodeId)}";
        if (member is { IsRemoved: true, State: not MemberState.Left })
        {
            yield return new($"{HealthWording.DescribeChange(member)}: other nodes are copying its data", href);
        }

        if (!member.IsPresent())
        {
            yield break;
        }

        if (member.IsResponsive(node) && member.GetHealthProblemLabel() is { } problem)
        {
            yield return new($"{member.NodeId}: {problem}", href);
        }

        if (member.IsResponsive(node) && member.CountIncompletePartitions(node) is > 0 and var count)
        {
            yield return new($"{member.NodeId} lacks data of {CountText.Of(count, "partition")}", href);
        }

        if (member is not { State: MemberState.Ready, Phase: ChangePhase.None })
        {
            yield return new(HealthWording.DescribeChange(member), href);
        }
    }

    private static IEnumerable<HealthReason> ListPendingWork(ClusterSnapshot cluster, long failuresLastMinute)
    {
        if (failuresLastMinute > 0)
        {
            yield return new($"{CountText.Of(failuresLastMinute, "request")} failed in the last minute", "traces?failures=1");
        }

        var hints = cluster.Nodes.Values.Where(node => node.Feed == FeedState.Live)
            .Sum(node => node.Stats?.Hints.Pending.Values.Sum() ?? 0);
        if (hints > 0)
        {
            yield return new($"{CountText.Of(hints, "hint")} pending delivery", ClusterPagePath);
        }
    }
}
