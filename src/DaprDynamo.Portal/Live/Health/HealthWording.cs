using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Builds the phrases that the messages about the cluster's health share.</summary>
internal static class HealthWording
{
    /// <summary>Formats a number of copies: "no copy", "one copy" or "2 copies".</summary>
    internal static string Copies(int count) => count switch
    {
        0 => "no copy",
        1 => "one copy",
        _ => FormattableString.Invariant($"{count} copies"),
    };

    /// <summary>Returns the relative URL of a node's page.</summary>
    internal static string PathOf(string nodeId) => $"cluster/{Uri.EscapeDataString(nodeId)}";

    /// <summary>Returns the remedy for the loss of a majority, which every ring change needs; null while there is a majority.</summary>
    internal static string? AdviseRecovery(ClusterSnapshot cluster) =>
        cluster.Assess().Problems.FirstOrDefault(problem => problem.Kind == ClusterProblemKinds.MostMembersDown)?.Remedy;

    /// <summary>Returns why a member's ring change is blocked, as sentences; null if no obstacle is known.</summary>
    internal static string? ExplainWait(MemberResponse member, ClusterSnapshot cluster) => AdviseRecovery(cluster) is null
        ? member.ChangeWaitsFor
        : "This needs a majority of the members. It continues when they respond again, or after the cluster has been recovered.";

    /// <summary>Puts a member's condition into a clause, such as "node-6 is joining" or "node-2: disk full".</summary>
    internal static string Describe(string nodeId, MemberCondition condition)
    {
        var isOfDisk = condition is MemberCondition.DiskNearlyFull or (>= MemberCondition.DiskFull and <= MemberCondition.DiskFailing);
        return $"{nodeId}{(isOfDisk ? ":" : " is")} {NameOf(condition)}";
    }

    /// <summary>Returns a condition's label as it appears within a sentence or a table.</summary>
    internal static string NameOf(MemberCondition condition)
    {
        var label = MemberConditions.LabelOf(condition);
        return char.ToLowerInvariant(label[0]) + label[1..];
    }
}
