using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// Finds the problems that a member list and a ring reveal. A node applies these rules to its own view. The portal and the tool apply them
/// on behalf of nodes that publish no problems. The rules are pure.
/// </summary>
public static class ClusterRules
{
    public static IEnumerable<ClusterProblem> List(ClusterFacts facts)
    {
        ArgumentNullException.ThrowIfNull(facts);
        return AvailabilityRules.FindOutage(facts) is { } outage
            ? [outage, .. MemberRules.List(facts, hasOutage: true)]
            : [.. AvailabilityRules.ListRisks(facts), .. MemberRules.List(facts, hasOutage: false)];
    }

    /// <summary>Returns the remedy for a member that will not return.</summary>
    public static string DescribeHowToReplace(string nodeId) =>
        $"If {nodeId} is permanently lost, start a new node with Dynamo:Replaces={nodeId}, or run 'daprdynamo remove {nodeId}'.";

    /// <summary>Returns the remedy for a disk that is full or nearly so.</summary>
    public static string DescribeHowToFreeSpace(ClusterFacts facts)
    {
        ArgumentNullException.ThrowIfNull(facts);
        var delay = facts.ReapsEarlyForSpace ? "within about two minutes" : "after Dynamo:TombstoneGraceSeconds";
        return "Enlarge the volume, or find data to delete with 'daprdynamo du'. Adding nodes helps too. "
            + "To delete a folder, run 'daprdynamo delete --prefix PREFIX'. Large values free their space within seconds. "
            + $"Deleting small ones first takes more space, and can fill the disk. That space comes back {delay} if all members are up.";
    }
}
