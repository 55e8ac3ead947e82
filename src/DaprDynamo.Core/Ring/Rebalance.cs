namespace DaprDynamo.Core.Ring;

/// <summary>
/// Balances a ring by moving one token at a time. This is needed, for example, when departures have given some of the remaining members
/// more than their share of the partitions.
/// </summary>
public static class Rebalance
{
    /// <summary>The acceptable ratio of the highest load to the mean load.</summary>
    internal const double MaxBalance = 1.10;

    // The weight of crowding in the cost function that rebalancing minimizes. Crowding means that one member owns two partitions that are
    // fewer than N ring positions apart. With this weight, one crowded pair costs as much as a small difference in the members' partition
    // counts. A move may thus remove crowding between similarly loaded members, but never at the price of a large imbalance.
    private const int CrowdingCostWeight = 4;
    private const int LoadCostWeight = 1000;

    /// <summary>
    /// Plans all moves, and returns the first member that gains tokens, with all its new tokens. A ring change belongs to one member, so
    /// the other moves are planned again after that member's change.
    /// </summary>
    /// <returns>Null if the ring is balanced enough or no move improves it.</returns>
    internal static RingMember? FindNextClaim(PartitionSpace space, int replicas, IReadOnlyList<RingMember> ring)
    {
        string? claimantId = null;
        for (var steps = 0; steps < space.Count && FindBestTokenMove(space, replicas, ring) is { } newOwner; steps++)
        {
            claimantId ??= newOwner.NodeId;
            ring = [.. ring.Select(member => member.NodeId == newOwner.NodeId ? newOwner : member)];
        }

        return ring.FirstOrDefault(member => member.NodeId == claimantId);
    }

    /// <summary>
    /// Finds the token move that improves the balance most. Each move strictly lowers the same cost function, so repeated calls terminate.
    /// </summary>
    /// <param name="replicas">The replication factor, N.</param>
    /// <param name="members">All members.</param>
    /// <returns>The member that gains the token, with its new tokens; null if the ring is balanced enough or no move improves it.</returns>
    public static RingMember? FindBestTokenMove(PartitionSpace space, int replicas, IReadOnlyCollection<RingMember> members)
    {
        var balance = Placement.Of(space, replicas, members).Balance;
        if (balance.PrimariesMaxToMean <= MaxBalance && balance.ReplicasMaxToMean <= MaxBalance)
        {
            return null;
        }

        var ring = new RingOwners(space, replicas, members);
        var best = (Gain: 0, Partition: -1, Taker: -1);
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            for (var newOwner = 0; newOwner < ring.Members.Count; newOwner++)
            {
                if (ring.OwnerOf(partition) == newOwner)
                {
                    continue;
                }

                var gain = CostReductionOfMove(ring, partition, newOwner);
                if (gain > best.Gain)
                {
                    best = (gain, partition, newOwner);
                }
            }
        }

        if (best.Gain == 0)
        {
            return null;
        }

        ring.Assign(best.Partition, best.Taker);
        return ring.MemberWithAssignedTokens(best.Taker);
    }

    /// <summary>
    /// Returns how much the ring's imbalance cost falls if a partition moves to a new owner. The cost is a weighted sum of two terms: the
    /// square of each member's number of partitions, and the penalties for owning partitions that are close together
    /// (<see cref="RingOwners.NearbySameOwnerPenalty"/>).
    /// </summary>
    private static int CostReductionOfMove(RingOwners ring, int partition, int newOwner)
    {
        var owner = ring.OwnerOf(partition);
        if (owner < 0)
        {
            return int.MaxValue;
        }

        var byLoad = 2 * (ring.PartitionCountOf(owner) - ring.PartitionCountOf(newOwner) - 1);
        return (LoadCostWeight * byLoad)
            + (CrowdingCostWeight * (ring.NearbySameOwnerPenalty(partition, owner) - ring.NearbySameOwnerPenalty(partition, newOwner)));
    }
}
