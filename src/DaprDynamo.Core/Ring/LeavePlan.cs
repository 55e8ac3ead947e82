using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// Assigns the partitions of a leaving member to the remaining members. The plan is deterministic, so every member computes the same one
/// from the same records.
/// </summary>
internal static class LeavePlan
{
    /// <summary>Returns the remaining members, each with the tokens that it owns after the leave.</summary>
    /// <param name="replicas">The replication factor, N.</param>
    /// <param name="members">All members, including the leaving one.</param>
    /// <param name="leaverId">The ID of the leaving member.</param>
    /// <exception cref="ArgumentException"><paramref name="leaverId"/> is not a member.</exception>
    public static ImmutableArray<RingMember> AssignPartitionsToSuccessors(
        PartitionSpace space, int replicas, IReadOnlyCollection<RingMember> members, string leaverId)
    {
        var ring = new RingOwners(space, replicas, members);
        var leaver = ring.IndexOf(leaverId);
        var successors = Enumerable.Range(0, ring.Members.Count).Where(member => member != leaver).ToArray();
        if (successors.Length == 0)
        {
            return [];
        }

        var maxFairShare = (ring.PartitionCount + successors.Length - 1) / successors.Length;
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            if (ring.OwnerOf(partition) == leaver)
            {
                // Give the partition to the best remaining member. Prefer members that own fewer partitions than their fair share. Among
                // those, prefer the member with the fewest nearby partitions on the ring (the lowest crowding penalty), and then the one
                // with the fewest partitions overall.
                var successor = successors.MinBy(member =>
                    (ring.PartitionCountOf(member) >= maxFairShare, ring.NearbySameOwnerPenalty(
                        partition, member), ring.PartitionCountOf(member), member));
                ring.Assign(partition, successor);
            }
        }

        return [.. successors.Select(ring.MemberWithAssignedTokens)];
    }
}
