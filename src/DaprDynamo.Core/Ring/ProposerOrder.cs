using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// Orders a key's replicas as Paxos proposers. The keys of a group (<see cref="Key.FindGroupPosition"/>) have different replicas, but
/// prefer the same ones among them. A transaction on a group then forwards few steps, and its keys share each message and fsync.
/// </summary>
public static class ProposerOrder
{
    /// <summary>Returns the replicas that also replicate the key's group, in the group's order, and then the others.</summary>
    public static ImmutableArray<string> Of(Key key, Placement placement)
    {
        var space = placement.PartitionSpace;
        var replicaIds = placement.PreferenceListOf(space.PartitionOf(key)).ReplicaIds;
        if (key.FindGroupPosition() is not { } position)
        {
            return replicaIds;
        }

        var group = placement.PreferenceListOf(space.PartitionAt(position));
        return group.FallbackIds.IsEmpty ? group.ReplicaIds : [.. group.ReplicaIds.Intersect(replicaIds).Union(replicaIds)];
    }
}
