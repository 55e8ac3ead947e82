using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// Chooses the tokens of a joining member. The member takes its fair share, one partition at a time, from the most loaded members, and
/// keeps its tokens at least N partitions apart where possible. A partition's replicas are the next N distinct owners on the ring, so with
/// this spacing each token makes its owner a replica of exactly N partitions. Balancing the tokens then also balances the replicas, and a
/// join moves only the new member's share.
/// </summary>
public static class TokenClaim
{
    /// <summary>Returns the tokens for a joining member. The first member gets the whole ring.</summary>
    /// <param name="replicas">The replication factor, N.</param>
    /// <param name="existing">The current members, excluding the joining one.</param>
    /// <param name="nodeId">The ID of the joining member.</param>
    /// <param name="zone">The zone of the joining member.</param>
    public static ImmutableArray<Token> ChooseTokensForJoin(
        PartitionSpace space, int replicas, IReadOnlyCollection<RingMember> existing, string nodeId, string zone)
    {
        var ring = new RingOwners(space, replicas, [.. existing, new RingMember(nodeId, zone, [])]);
        var newcomer = ring.IndexOf(nodeId);
        var share = ring.PartitionCount / ring.Members.Count;
        while (ring.PartitionCountOf(newcomer) < share)
        {
            ring.Assign(PickNextPartition(ring, newcomer), newcomer);
        }

        return ring.MemberWithAssignedTokens(newcomer).Tokens;
    }

    /// <summary>
    /// Picks the next partition that a joining member takes from one of the most loaded members. The first preference is a partition far
    /// from the joining member's other partitions. The second is a partition whose current owner has other partitions nearby (see
    /// <see cref="RingOwners.NearbySameOwnerPenalty"/>). Ties go to the lowest partition index, which spaces the new tokens evenly.
    /// </summary>
    private static int PickNextPartition(RingOwners ring, int newcomer)
    {
        var maxLoad =
            Enumerable.Range(0, ring.Members.Count)
                .Where(member => member != newcomer).Select(ring.PartitionCountOf).DefaultIfEmpty(0).Max();
        var best = (Score: (int.MaxValue, int.MaxValue), Partition: -1);
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            var owner = ring.OwnerOf(partition);
            if (owner == newcomer || (owner >= 0 && ring.PartitionCountOf(owner) < maxLoad))
            {
                continue;
            }

            var ownerPenalty = owner < 0 ? 0 : ring.NearbySameOwnerPenalty(partition, owner);
            var score = (ring.NearbySameOwnerPenalty(partition, newcomer), -ownerPenalty);
            if (score.CompareTo(best.Score) < 0)
            {
                best = (score, partition);
            }
        }

        return best.Partition;
    }
}
