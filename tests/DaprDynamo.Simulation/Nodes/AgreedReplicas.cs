using DaprDynamo.Core.Ring;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>The nodes that all running nodes currently agree are primary replicas of a key.</summary>
/// <param name="Writing">The replicas that count towards a write quorum without being fallbacks.</param>
/// <param name="Reading">The replicas that count towards a read quorum without being fallbacks.</param>
/// <param name="IsChanging">Whether any running node sees a ring change in progress.</param>
internal sealed record AgreedReplicas(IReadOnlySet<string> Writing, IReadOnlySet<string> Reading, bool IsChanging)
{
    internal static readonly AgreedReplicas None = new(new HashSet<string>(), new HashSet<string>(), IsChanging: false);

    internal static AgreedReplicas Of(SimulatedCluster cluster, Key key)
    {
        AgreedReplicas? keepers = null;
        // The nodes nearly always have the same view, so evaluate each distinct view only once.
        var views = cluster.Nodes.Where(node => node.IsUp).Select(node => node.Engine!.Membership.Current).DistinctBy(
            view => view.MembershipDigest);
        foreach (var view in views.Where(view => !view.ReadPlacement.Members.IsEmpty))
        {
            var seen = new AgreedReplicas(
                view.WriteGroupsOf(key).SelectMany(group => group).ToHashSet(),
                view.PreferenceListOf(key).ReplicaIds.ToHashSet(),
                view.Ring.IsChanging);
            keepers = keepers is null ? seen : keepers.Intersect(seen);
        }

        return keepers ?? None;
    }

    internal AgreedReplicas Intersect(AgreedReplicas other) =>
        new(Writing.Intersect(other.Writing).ToHashSet(), Reading.Intersect(other.Reading).ToHashSet(), IsChanging || other.IsChanging);
}
