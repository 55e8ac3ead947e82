using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>Tells the operator why this release exchanges no data with a member, and how to resolve that.</summary>
internal static class IncompatibleRelease
{
    private const string Previous = UpgradeState.PreviousRelease;
    private const string StopAll = "or stop all nodes first, and start them all with this release.";

    internal static string Describe(MemberRecord member) => UpgradeState.PredatesPreviousRelease(member)
        ? DescribeTooOld([member])
        : $"{member.NodeId} runs release {Previous}, but the cluster's upgrade from that release is final. "
            + $"{member.NodeId} counts as down until it is upgraded.";

    internal static string DescribeTooOld(IReadOnlyList<MemberRecord> members)
    {
        var olderIds = members.Where(static member => member.NewestSupportedFeature < Feature.Release8Held)
            .Select(static member => member.NodeId).ToList();
        return olderIds.Count > 0
            ? $"This release can run only beside release {Previous}, but these members have an older one: "
                + $"{string.Join(", ", olderIds)}. Either upgrade all nodes in steps, one release at a time "
                + $"(see src/docs/upgrading.md), {StopAll}"
            : $"The upgrade to release {Previous} is not final on these members: "
                + $"{string.Join(", ", members.Select(static member => member.NodeId))}. Either run all members with {Previous} and "
                + $"without Dynamo:HoldUpgrade until 'daprdynamo members' says that the cluster cannot go back, {StopAll}";
    }
}
