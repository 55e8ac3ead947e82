using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>Tells the operator why this release exchanges no data with a member, and how to resolve that.</summary>
internal static class IncompatibleRelease
{
    internal static string Describe(MemberRecord member) => UpgradeState.PredatesPreviousRelease(member)
        ? DescribeTooOld([member.NodeId])
        : $"{member.NodeId} runs release {UpgradeState.PreviousRelease}, but the cluster's upgrade from that release is final. "
            + $"{member.NodeId} counts as down until it is upgraded.";

    internal static string DescribeTooOld(IEnumerable<string> nodeIds) =>
        $"This release can run only beside release {UpgradeState.PreviousRelease}, but these members have an older one: "
        + $"{string.Join(", ", nodeIds)}. Either upgrade all nodes in steps, one release at a time (0.1.0 is commit 1b46091, "
        + "0.2.0 is 60a1892, 0.3.0 is 8ed23d1f, and 0.4.0 is d17789a0), or stop all nodes first, and start them all with this release.";
}
