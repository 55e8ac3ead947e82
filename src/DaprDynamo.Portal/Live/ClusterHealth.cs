using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>How the cluster stands, the best first.</summary>
public enum HealthLevel
{
    /// <summary>Every key has all its replicas, and nothing waits to be done.</summary>
    Healthy,

    /// <summary>Clients are served, and something is not as it should be.</summary>
    Degraded,

    /// <summary>Some keys have too few replicas that answer: one more failure, and reads or writes of them fail.</summary>
    AtRisk,

    /// <summary>No node can be asked.</summary>
    Unreachable,
}

/// <summary>Why the cluster stands as it does.</summary>
/// <param name="Text">The reason, in a sentence without its full stop.</param>
/// <param name="Href">The page of the portal that tells more.</param>
public sealed record HealthReason(string Text, string Href);

/// <summary>How the cluster stands, and why.</summary>
/// <param name="Level">How it stands.</param>
/// <param name="Reasons">Why, the gravest first; none when it is healthy.</param>
public sealed record ClusterHealth(HealthLevel Level, IReadOnlyList<HealthReason> Reasons)
{
    private const string ClusterPage = "cluster";

    /// <summary>Judges the cluster; null as long as no node has told of it.</summary>
    /// <param name="cluster">What is known of it.</param>
    /// <param name="failuresLastMinute">How many requests the store failed in the last minute.</param>
    public static ClusterHealth? Of(ClusterSnapshot cluster, long failuresLastMinute)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        if (cluster.Trouble is { } trouble)
        {
            return new(HealthLevel.Unreachable, [new(trouble.TrimEnd('.'), ClusterPage)]);
        }

        if (cluster is not { Ring: { } ring, Members: { } members })
        {
            return null;
        }

        var present = members.Members.Where(member => member.IsPresent()).ToList();
        var silent = present.Where(member => !member.Answers(cluster.Nodes.GetValueOrDefault(member.NodeId))).Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);
        if (silent.Count == present.Count)
        {
            return new(HealthLevel.Unreachable, [new("No node is responding", ClusterPage)]);
        }

        // A dead one that is being removed has its copies in the ring until others have made theirs.
        var removed = members.Members.Where(member => member is { IsRemoved: true, State: not MemberState.Left }).Select(member => member.NodeId).ToHashSet(StringComparer.Ordinal);
        var impaired = present.Where(member => !silent.Contains(member.NodeId) && member.Impairment() is not null).ToList();
        var unusable = silent.Concat(removed).Concat(impaired.Select(member => member.NodeId)).ToHashSet(StringComparer.Ordinal);
        var reasons = new List<HealthReason>();
        var minCopies = ring.PreferenceLists.Count == 0
            ? 0
            : ring.PreferenceLists.Min(owners => owners.Count(owner => !unusable.Contains(owner)));
        if (ring.Members.Count < ring.Replicas)
        {
            reasons.Add(new($"Every key has {CopiesOf(ring.Members.Count)} instead of the configured {ring.Replicas}", ClusterPage));
        }

        if (silent.Count > 0)
        {
            var names = string.Join(", ", silent.Order(StringComparer.Ordinal));
            reasons.Add(new($"{names} {(silent.Count == 1 ? "is" : "are")} not responding", ClusterPage));
            reasons.Add(new($"Some keys have {CopiesOf(minCopies)} available", ClusterPage));
        }

        reasons.AddRange(impaired.Select(member =>
            new HealthReason($"{member.NodeId}: {member.Impairment()}", $"{ClusterPage}/{Uri.EscapeDataString(member.NodeId)}")));
        reasons.AddRange(removed.Select(nodeId => new HealthReason(
            $"{nodeId} is being removed: other nodes are copying its data", $"{ClusterPage}/{Uri.EscapeDataString(nodeId)}")));
        reasons.AddRange(present.Where(IsChanging).Select(member => new HealthReason($"{member.NodeId} {ChangeOf(member)}", $"{ClusterPage}/{Uri.EscapeDataString(member.NodeId)}")));
        AddWork(reasons, cluster, failuresLastMinute);
        var isAtRisk = minCopies < Math.Max(ring.ReadQuorum, ring.WriteQuorum);
        return new(isAtRisk ? HealthLevel.AtRisk : reasons.Count > 0 ? HealthLevel.Degraded : HealthLevel.Healthy, reasons);
    }

    /// <summary>How many keys have several values, judged by what the replicas count.</summary>
    public static long ConflictsOf(ClusterSnapshot cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var counted = cluster.Nodes.Values.Sum(node => node.Stats?.Store.Conflicts ?? 0);
        var copies = Math.Clamp(cluster.Ring?.Members.Count ?? 1, 1, cluster.Ring?.Replicas ?? 1);

        // One that a single replica knows of is one too.
        return (counted + copies - 1) / copies;
    }

    private static void AddWork(List<HealthReason> reasons, ClusterSnapshot cluster, long failuresLastMinute)
    {
        if (failuresLastMinute > 0)
        {
            reasons.Add(new($"{Counted(failuresLastMinute, "request")} failed in the last minute", "traces?failures=1"));
        }

        if (cluster.Nodes.Values.Where(node => node.Feed == FeedState.Live).Sum(node => node.Stats?.Hints.Pending.Values.Sum() ?? 0) is > 0 and var hints)
        {
            reasons.Add(new($"{Counted(hints, "hint")} pending delivery", ClusterPage));
        }

        if (ConflictsOf(cluster) is > 0 and var conflicts)
        {
            reasons.Add(new($"{Counted(conflicts, "key")} {(conflicts == 1 ? "has" : "have")} conflicting values", "keys?conflicts=1"));
        }
    }

    private static bool IsChanging(MemberResponse member) => member is not { State: MemberState.Ready, Phase: ChangePhase.None };

    private static string ChangeOf(MemberResponse member) => member.State switch
    {
        MemberState.Leaving => "is leaving",
        MemberState.Ready => "is rebalancing",
        _ => "is joining",
    };

    private static string CopiesOf(int count) => count == 1 ? "1 replica" : $"{count} replicas";

    private static string Counted(long count, string noun) => FormattableString.Invariant($"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
