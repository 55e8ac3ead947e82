namespace DaprDynamo.Core.Ring;

/// <summary>
/// Balances a ring with several zones. There, a walk skips members of zones that it has used, so equal numbers of tokens do not give equal
/// numbers of replicas, as <see cref="Rebalance"/> assumes. Moves are therefore scored by the replica counts that they produce. Each move
/// lowers the same cost, so a rebalance terminates.
/// </summary>
internal sealed class ZonedRebalance
{
    // The weight of the tokens in the cost. The owner of a token coordinates that partition's writes, so tokens must stay even too.
    private const int TokenCostWeight = 3;

    private readonly RingOwners _ring;
    private readonly ReplicaCounts _replicas;
    private readonly int _replicationFactor;

    private ZonedRebalance(PartitionSpace space, int replicas, IReadOnlyCollection<RingMember> members)
    {
        _ring = new(space, replicas, members);
        _replicas = new(_ring, replicas);
        _replicationFactor = replicas;
    }

    private IEnumerable<int> Members => Enumerable.Range(0, _ring.Members.Count);

    /// <summary>Returns whether zones affect which members store a partition.</summary>
    internal static bool AppliesTo(int replicas, IReadOnlyCollection<RingMember> members) =>
        replicas > 1 && members.Count > replicas && members.DistinctBy(member => member.Zone, StringComparer.Ordinal).Skip(1).Any();

    /// <summary>Returns the least loaded member that can improve the balance, with all the tokens that it should own.</summary>
    /// <returns>Null if the ring is balanced enough or no move improves it.</returns>
    internal static RingMember? FindNextClaim(PartitionSpace space, int replicas, IReadOnlyCollection<RingMember> members)
    {
        var plan = new ZonedRebalance(space, replicas, members);
        foreach (var member in plan.Members.OrderBy(plan.RelativeLoadOf).ToList())
        {
            var claimedCount = plan.ClaimTokens(member);
            if (claimedCount > 0)
            {
                return plan._ring.MemberWithAssignedTokens(member);
            }
        }

        return null;
    }

    private int ClaimTokens(int member)
    {
        var claimedCount = 0;
        while (!IsBalanced() && FindBestPartitionFor(member) is { } partition)
        {
            _replicas.Assign(partition, member);
            claimedCount++;
        }

        return claimedCount;
    }

    /// <returns>Null if no partition lowers the cost.</returns>
    private int? FindBestPartitionFor(int member)
    {
        var squaresBefore = _replicas.SumOfSquares;
        (long Gain, int? Partition) best = (0, null);
        for (var partition = 0; partition < _ring.PartitionCount; partition++)
        {
            var owner = _ring.OwnerOf(partition);
            if (owner == member)
            {
                continue;
            }

            var tokenGain = 2 * (_ring.PartitionCountOf(owner) - _ring.PartitionCountOf(member) - 1);
            _replicas.Assign(partition, member);
            var gain = squaresBefore - _replicas.SumOfSquares + (TokenCostWeight * tokenGain);
            _replicas.Assign(partition, owner);
            if (gain > best.Gain)
            {
                best = (gain, partition);
            }
        }

        return best.Partition;
    }

    private bool IsBalanced() =>
        Members.Max(_ring.PartitionCountOf) <= Rebalance.MaxBalance * _ring.PartitionCount / _ring.Members.Count
        && Members.All(member => RelativeLoadOf(member) <= Rebalance.MaxBalance);

    /// <summary>
    /// Divides a member's replicas by its fair share. With exactly N zones, each stores every partition once, so no move can shift load
    /// between zones, and the share is that of the member's own zone.
    /// </summary>
    private double RelativeLoadOf(int member)
    {
        var sharers = Members.Where(other => _ring.ZoneCount != _replicationFactor || _ring.ZoneOf(other) == _ring.ZoneOf(member));
        return _replicas.CountOf(member) / sharers.Average(_replicas.CountOf);
    }
}
