using System.Text.Json.Serialization;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>The overall health of the cluster, ordered from best to worst.</summary>
public enum HealthLevel
{
    /// <summary>All keys are fully replicated, and no work is pending.</summary>
    Healthy,

    /// <summary>The cluster serves clients, but has a fault or pending work.</summary>
    Degraded,

    /// <summary>Some keys have fewer usable replicas than the read or write quorum.</summary>
    AtRisk,

    /// <summary>Ordinary reads or writes fail for all keys.</summary>
    Unavailable,

    /// <summary>The portal cannot get the cluster's state from any node.</summary>
    Unreachable,
}

/// <summary>What a <see cref="HealthReason"/> means for the record of incidents.</summary>
public enum ReasonKind
{
    /// <summary>Planned or pending work, or a problem that is too small for an incident.</summary>
    Notice,

    /// <summary>A node is down for its turn in a rolling restart.</summary>
    PlannedRestart,

    /// <summary>A node or its disk does not work now.</summary>
    Fault,

    /// <summary>Requests have failed repeatedly in the last minute.</summary>
    Failures,

    /// <summary>Requests were rejected repeatedly in the last minute.</summary>
    Rejections,
}

/// <summary>One reason why the cluster is not healthy.</summary>
/// <param name="Text">The cause, without a final period.</param>
/// <param name="Href">The relative URL of the page with details.</param>
public sealed record HealthReason(string Text, string Href)
{
    /// <summary>What the operator should do, as sentences; null if nothing is needed.</summary>
    public string? Remedy { get; init; }

    /// <summary>Whether the reason is part of an incident.</summary>
    public ReasonKind Kind { get; init; }

    /// <summary>The nodes that have the fault.</summary>
    public IReadOnlyList<string> NodeIds { get; init; } = [];
}

/// <summary>A kind of request that does not work as clients expect.</summary>
/// <param name="Headline">What fails and where, without a final period.</param>
/// <param name="Detail">What the requests lack, as sentences.</param>
public sealed record Impact(string Headline, string Detail);

/// <summary>
/// The portal's one judgment of the cluster: a verdict, the impact on clients, and the causes with their remedies. Pages and incidents only
/// display it. Keys with conflicting values are no reason: concurrent writes create them in a faultless cluster.
/// </summary>
/// <param name="Level">The verdict.</param>
/// <param name="Reasons">The causes, most severe first; empty if the cluster is healthy.</param>
public sealed record ClusterHealth(HealthLevel Level, IReadOnlyList<HealthReason> Reasons)
{
    /// <summary>Whether a node can fail without making keys unavailable.</summary>
    public DataSafety Safety { get; init; } = DataSafety.Checking;

    /// <summary>What fails, widest first. The JSON name is the one in the history of release 0.3.0.</summary>
    [JsonPropertyName("ConditionalWriteOutages")]
    public IReadOnlyList<Impact> Impacts { get; init; } = [];

    /// <summary>Evaluates the portal's observations; returns null until a node has reported the cluster's state or failed to.</summary>
    public static ClusterHealth? Evaluate(ClusterSnapshot cluster, RecentErrors errors)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(errors);
        var health = FindLossOfContact(cluster) ?? EvaluateMembers(cluster, errors);
        return health is null ? null : health with { Safety = DataSafety.Of(cluster) };
    }

    private static ClusterHealth? FindLossOfContact(ClusterSnapshot cluster)
    {
        var hasNoResponse = cluster.Members is not null && StopVerdicts.ListResponsiveIds(cluster).Count == 0;
        var isNotServing = cluster.Error is not null && cluster.Error == cluster.Members?.Trouble;
        if (isNotServing && !hasNoResponse)
        {
            return new(HealthLevel.Unavailable, [ReasonRules.DescribeNotServing(cluster), .. NodeFaults.List(cluster)])
            {
                Impacts = [new("All requests fail", "No node that responds to the portal serves clients.")],
            };
        }

        return cluster.Error is null && !hasNoResponse
            ? null
            : new(HealthLevel.Unreachable, [ReasonRules.DescribeUnreachable(cluster, hasNoResponse)])
            {
                Impacts = cluster.Error == ReasonRules.TokenError
                    ? []
                    : [new("The cluster cannot be reached", "Unless only the portal is cut off, all requests fail.")],
            };
    }

    private static ClusterHealth? EvaluateMembers(ClusterSnapshot cluster, RecentErrors errors)
    {
        if (cluster is not { Ring: { } ring, Members: { } members })
        {
            return null;
        }

        var lostQuorums = ImpactRules.FindLostQuorums(cluster, ring, members, hasFailures: errors.Failures > 0);
        List<Impact> impacts = lostQuorums is null ? [.. ImpactRules.ListPartial(cluster, ring, members)] : [lostQuorums];
        List<HealthReason> reasons = [.. NodeFaults.List(cluster), .. ReasonRules.List(cluster, ring, members, errors)];
        var minCopies = ReplicaAvailability.Of(cluster).CountCopies(ring.PreferenceLists).DefaultIfEmpty(0).Min();
        var level = lostQuorums switch
        {
            not null => HealthLevel.Unavailable,
            _ when minCopies < Math.Max(ring.ReadQuorum, ring.WriteQuorum) => HealthLevel.AtRisk,
            _ => reasons.Count + impacts.Count > 0 ? HealthLevel.Degraded : HealthLevel.Healthy,
        };
        return new(level, reasons) { Impacts = impacts };
    }
}
