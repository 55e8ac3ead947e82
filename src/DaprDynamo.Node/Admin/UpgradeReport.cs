using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Node.Admin;

/// <summary>Describes the state of the upgrade, in the words that the tool and the portal both show.</summary>
internal static class UpgradeReport
{
    internal static UpgradeResponse Of(ClusterView view) => new()
    {
        PreviousRelease = UpgradeState.PreviousRelease,
        CanRollBack = !view.Upgrade.IsFinal,
        Summary = string.Join(' ', Describe(view)),
    };

    private static IEnumerable<string> Describe(ClusterView view)
    {
        // Do not say that an upgrade was finalized: a new cluster is final too, and has never run the previous release.
        var isFinal = view.Upgrade.IsFinal;
        yield return isFinal
            ? $"The cluster uses the formats of release {UpgradeState.CurrentRelease}."
            : $"The cluster can still go back to release {UpgradeState.PreviousRelease}.";

        var outdatedIds = JoinIds(view, static member => !UpgradeState.IsUpgraded(member));
        if (outdatedIds.Length > 0)
        {
            yield return isFinal ? $"Down until upgraded: {outdatedIds}." : $"Not upgraded yet: {outdatedIds}.";
        }

        var holdingIds = JoinIds(view, UpgradeState.IsHeldBy);
        if (holdingIds.Length > 0 && !isFinal)
        {
            yield return $"Dynamo:HoldUpgrade is set on: {holdingIds}.";
        }

        if (view.Upgrade.MayBecomeFinal && !isFinal)
        {
            yield return "The upgrade becomes final as soon as all members respond.";
        }
    }

    private static string JoinIds(ClusterView view, Func<MemberRecord, bool> isSelected) =>
        string.Join(", ", view.MemberIds.Where(nodeId => isSelected(view.Members[nodeId])));
}
