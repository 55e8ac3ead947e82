using DaprDynamo.Contracts.Admin;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// Finds the problems that a member list and a ring reveal. A node applies these rules to its own view. The portal and the tool apply them
/// on behalf of nodes that publish no problems. The rules are pure.
/// </summary>
public static class ClusterRules
{
    public static IEnumerable<ClusterProblem> List(ClusterFacts facts) =>
        AvailabilityRules.FindOutage(facts) is { } outage
            ? [outage, .. MemberRules.List(facts, hasOutage: true)]
            : [.. AvailabilityRules.ListRisks(facts), .. MemberRules.List(facts, hasOutage: false)];

    /// <summary>Returns the remedy for a member that will not return.</summary>
    public static IEnumerable<RemedyStep> DescribeHowToReplace(ClusterFacts facts, string nodeId) =>
    [
        .. WarnOfLostWrites(facts, nodeId),
        Run($"If {nodeId} is permanently lost, start a new node with Dynamo:Replaces={nodeId}, or run {{0}}.", $"remove {nodeId}"),
    ];

    /// <summary>Returns the remedy for a disk that is full or nearly so.</summary>
    public static IReadOnlyList<RemedyStep> DescribeHowToFreeSpace(ClusterFacts facts) =>
    [
        Run("Enlarge the volume, or find data to delete with {0}.", "du"),
        new("Adding nodes helps too."),
        Run("To delete a folder, run {0}. Large values free their space within seconds.", "delete --prefix PREFIX"),
        new("Deleting small ones first takes more space, and can fill the disk. That space comes back "
            + $"{(facts.ReapsEarlyForSpace ? "within about two minutes" : "after Dynamo:TombstoneGraceSeconds")} if all members are up."),
    ];

    /// <summary>Returns the step that precedes any advice to give members up; none if no writes are at risk.</summary>
    internal static RemedyStep[] WarnOfLostWrites(ClusterFacts facts, string? removedId = null) =>
        RemovalRisk.Of(facts.Members, facts.Ring, removedId) is { MayLoseWrites: true } risk ? [new(risk.Describe())] : [];
}
