using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>
/// Computes the member records that start and advance ring changes. The functions are pure, so the preview of a change matches its
/// execution. The functions that start a change require that no other change is in progress.
/// </summary>
public static class RingPlans
{
    /// <summary>Returns the member record of a cluster's first member, which owns the whole ring.</summary>
    public static MemberRecord Bootstrap(PartitionSpace space, int replicas, MemberRecord first)
    {
        var tokens = TokenClaim.ChooseTokensForJoin(space, replicas, [], first.NodeId, first.Zone);
        var creator = first.WithNextRingChangeStep() with { State = MemberState.Ready, Tokens = tokens, Changes = [] };
        return creator.WithNewChange(ChangeKind.Creation, ChangeStage.Completed);
    }

    /// <summary>Returns the member record that starts a join: the new member begins to copy its share of the partitions.</summary>
    /// <param name="replaced">A member that has been removed, and whose zone the newcomer takes unless it has one; null for none.</param>
    /// <param name="mayStartFirstZone">Whether the newcomer enters its zone even if the ring has none, and so stores every key.</param>
    public static MemberRecord Join(
        PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records, MemberRecord newcomer,
        MemberRecord? replaced = null, bool mayStartFirstZone = false)
    {
        var others = RingMembersAfterAllChanges(records).Where(member => member.NodeId != newcomer.NodeId).ToList();
        var replacedZone = replaced is null ? null : ZoneTable.NewestIn(records, _ => true)?.ZoneOverriding(replaced) ?? replaced.Zone;
        var zoned = ZonePlans.AssignZoneForJoin(records, newcomer, replacedZone, mayStartFirstZone);
        var joining = zoned.WithNextRingChangeStep() with
        {
            State = MemberState.Pending,
            RingChangePhase = ChangePhase.Copying,
            TokensAfterRingChange = TokenClaim.ChooseTokensForJoin(space, replicas, others, zoned.NodeId, zoned.Zone),
            Replaces = null,
        };
        return joining.WithJoinCopying();
    }

    /// <summary>
    /// Returns the member record that starts the replacement of a dead member. The new member takes the dead member's tokens (ring
    /// positions), and increments each token's ownership version so that its tokens take precedence over the dead member's. Unless it has a
    /// zone, it also takes the dead member's, so that no other data moves.
    /// </summary>
    /// <exception cref="InvalidOperationException">The dead member is not in the ring.</exception>
    public static MemberRecord Replace(IReadOnlyCollection<MemberRecord> records, MemberRecord newcomer, string deadId)
    {
        var dead = RingMembersAfterAllChanges(records).FirstOrDefault(member => member.NodeId == deadId)
            ?? throw new InvalidOperationException($"{deadId} is not in the ring.");
        var joining = ZonePlans.AssignZoneForJoin(records, newcomer, dead.Zone, mayStartFirstZone: false).WithNextRingChangeStep() with
        {
            State = MemberState.Pending,
            RingChangePhase = ChangePhase.Copying,
            TokensAfterRingChange = [.. dead.Tokens.Select(token => token with { OwnershipVersion = token.OwnershipVersion + 1 })],
            Replaces = deadId,
            ReplacedMemberIncarnation = records.Single(record => record.NodeId == deadId).Incarnation,
        };
        return joining.WithJoinCopying();
    }

    /// <summary>
    /// Returns the member record that starts a leave: the member begins to transfer its partitions to the remaining members.
    /// </summary>
    /// <exception cref="InvalidOperationException">The member is not in the ring, or is its only member.</exception>
    public static MemberRecord Leave(PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records, MemberRecord leaver)
    {
        var members = RingMembersAfterAllChanges(records);
        if (members.Count < 2)
        {
            throw new InvalidOperationException("The last member cannot leave.");
        }

        if (members.All(member => member.NodeId != leaver.NodeId))
        {
            throw new InvalidOperationException($"{leaver.NodeId} is not in the ring.");
        }

        var before = members.ToDictionary(member => member.NodeId, member => member.Tokens.ToHashSet(), StringComparer.Ordinal);
        return leaver.WithNextRingChangeStep().WithNewChange(ChangeKind.Leave, ChangeStage.Copying) with
        {
            State = MemberState.Leaving,
            RingChangePhase = ChangePhase.Copying,
            TokenSuccessors =
            [
                .. from successor in LeavePlan.AssignPartitionsToSuccessors(space, replicas, members, leaver.NodeId)
                   from token in successor.Tokens
                   where !before[successor.NodeId].Contains(token)
                   select new TokenTransfer(successor.NodeId, token),
            ],
        };
    }

    /// <summary>
    /// Returns the member record that starts the removal of a dead member. A removal works like a leave, except that other members write
    /// the dead member's record, with a higher incarnation. A member that was still joining is marked as left immediately. If the member
    /// was already leaving, that leave continues from its current phase.
    /// </summary>
    /// <exception cref="InvalidOperationException">The member is the only one in the ring.</exception>
    public static MemberRecord Remove(PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records, MemberRecord dead)
    {
        var resolved = dead switch
        {
            { State: not MemberState.Ready } or { RingChangePhase: ChangePhase.None } => dead,
            { RingChangePhase: ChangePhase.Copying } => AbortRingChange(dead),
            _ => FinishRingChange(dead),
        };
        // Mark the member as removed. Also reset its count of ring change steps, which increased above if its own ring change had to be
        // aborted or finished first. The removal is one step, so that a node that has not learned of it yet can be at the previous one.
        var removed =
            resolved with { Incarnation = dead.Incarnation + 1, RingChangeStepCount = dead.RingChangeStepCount, IsRemoved = true };
        var started = removed.State switch
        {
            // A New member is outside the ring, so its removal is no step, and requests do not depend on who has learned of it.
            MemberState.New => removed.WithNextVersion() with { State = MemberState.Left },
            MemberState.Pending => removed.WithNextRingChangeStep() with
            {
                State = MemberState.Left,
                RingChangePhase = ChangePhase.None,
                TokensAfterRingChange = [],
            },
            MemberState.Leaving => removed.WithNextRingChangeStep(),
            _ => Leave(space, replicas, [.. records.Where(record => record.NodeId != dead.NodeId), resolved], removed),
        };
        var stage = started.RingChangePhase switch
        {
            ChangePhase.Copying => ChangeStage.Copying,
            ChangePhase.Switched => ChangeStage.Switched,
            _ => ChangeStage.Completed,
        };

        // The plan of a leave has recorded a leave, which this is not.
        return (started with { Changes = resolved.Changes }).WithNewChange(ChangeKind.Removal, stage);
    }

    /// <summary>
    /// Returns the member record that marks a replaced member as removed, so that the member learns of its replacement if it ever restarts.
    /// The ring does not change, because it already excludes the member.
    /// </summary>
    /// <returns>Null if the member has already left, or has rejoined with a higher incarnation than the one that was replaced.</returns>
    public static MemberRecord? MarkReplaced(MemberRecord dead, MemberRecord successor)
    {
        if (!dead.IsInCluster || dead.Incarnation > successor.ReplacedMemberIncarnation)
        {
            return null;
        }

        return dead.WithNextVersion().WithChangeAt(ChangeStage.Aborted) with
        {
            State = MemberState.Left,
            IsRemoved = true,
            // Add 2, not 1, to the replaced incarnation number. If the dead member restarted while it was being replaced, it already added
            // 1, and this removal must supersede that member record too.
            Incarnation = successor.ReplacedMemberIncarnation + 2,
            Tokens = [],
            TokensAfterRingChange = [],
            RingChangePhase = ChangePhase.None,
        };
    }

    /// <summary>
    /// Returns the incarnation number with which a member rejoins the cluster. It is at least the number in the member's earlier membership
    /// entry. If another node replaced the member while it was down, the result is also higher than the member's number at that time,
    /// because peers would otherwise keep excluding the member from the ring.
    /// </summary>
    public static ulong IncarnationForRejoin(IEnumerable<MemberRecord> records, MemberRecord earlier) =>
        records.Where(record => record.Replaces == earlier.NodeId).Select(successor => successor.ReplacedMemberIncarnation + 1)
            .Append(earlier.Incarnation).Max();

    /// <summary>
    /// Returns the member record that starts the next ring change of a rebalance. The first change applies the configured zones, if they
    /// differ. In each further one, one member claims all the additional tokens that it needs.
    /// </summary>
    /// <returns>Null if the ring is balanced, or if no token move improves the balance.</returns>
    public static MemberRecord? Rebalance(PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records)
    {
        if (ZonePlans.ApplyConfiguredZones(records) is { } zoneChange)
        {
            return zoneChange;
        }

        var ring = RingMembersAfterAllChanges(records);
        var claimant = ZonedRebalance.AppliesTo(replicas, ring)
            ? ZonedRebalance.FindNextClaim(space, replicas, ring)
            : Ring.Rebalance.FindNextClaim(space, replicas, ring);
        if (claimant is null)
        {
            return null;
        }

        var own = ring.Single(member => member.NodeId == claimant.NodeId).Tokens;
        var next = records.Single(record => record.NodeId == claimant.NodeId).WithNextRingChangeStep();
        return next.WithNewChange(ChangeKind.Rebalance, ChangeStage.Copying) with
        {
            RingChangePhase = ChangePhase.Copying,
            TokensAfterRingChange = NewestTokenPerPosition(own.Concat(claimant.Tokens)),
        };
    }

    /// <summary>
    /// Returns the sequence of ring changes that balances the ring, assuming that no member joins or leaves in between. Each ring change is
    /// represented by the member record that starts it. The sequence is empty for a balanced ring. It is evaluated lazily, because each
    /// item is expensive to compute.
    /// </summary>
    public static IEnumerable<MemberRecord> RebalanceSteps(PartitionSpace space, int replicas, IReadOnlyCollection<MemberRecord> records)
    {
        var ring = records.ToDictionary(record => record.NodeId, StringComparer.Ordinal);
        for (var steps = 0; steps < space.Count && Rebalance(space, replicas, ring.Values) is { } newOwner; steps++)
        {
            yield return newOwner;
            ring[newOwner.NodeId] = FinishRingChange(SwitchReadsToNewOwners(newOwner));
        }
    }

    /// <summary>
    /// Returns the member record that advances a ring change to its second phase, in which reads go to the partitions' new owners.
    /// </summary>
    public static MemberRecord SwitchReadsToNewOwners(MemberRecord changing) =>
        changing.WithNextRingChangeStep().WithChangeAt(ChangeStage.Switched) with
        {
            RingChangePhase = ChangePhase.Switched,
            State = changing.State == MemberState.Pending ? MemberState.Ready : changing.State,
        };

    /// <summary>Returns the member record that completes the member's ring change.</summary>
    public static MemberRecord FinishRingChange(MemberRecord changing)
    {
        var done = changing.WithNextRingChangeStep().WithChangeAt(ChangeStage.Completed) with
        {
            RingChangePhase = ChangePhase.None,
            TokensAfterRingChange = [],
            Tokens = changing.TokensAfterRingChange,
            ZoneTableAfterRingChange = null,
            ZoneTable = changing.ZoneTableAfterRingChange ?? changing.ZoneTable,
        };
        return changing.State == MemberState.Leaving ? done with { State = MemberState.Left, Tokens = [] } : done;
    }

    /// <summary>
    /// Returns the member record that aborts the member's ring change and restores the previous ring. Call it only while the change is in
    /// the <see cref="ChangePhase.Copying"/> phase. A joining member then waits for its next attempt.
    /// </summary>
    public static MemberRecord AbortRingChange(MemberRecord changing)
    {
        var aborted = RevertRingChange(changing).WithChangeAt(ChangeStage.Aborted);
        return aborted.State == MemberState.New ? aborted.WithNewChange(ChangeKind.Join, ChangeStage.Waiting) : aborted;
    }

    /// <summary>Returns the member record with which a member stays, while its leave is in the copying phase.</summary>
    public static MemberRecord CancelLeave(MemberRecord leaver) => RevertRingChange(leaver).WithChangeAt(ChangeStage.Cancelled);

    /// <summary>Returns the member record with which a New or Pending member abandons its join and leaves the cluster.</summary>
    public static MemberRecord CancelJoin(MemberRecord joiner)
    {
        var outsideRing = joiner.State == MemberState.Pending ? RevertRingChange(joiner) : joiner.WithNextVersion();
        return outsideRing.WithChangeAt(ChangeStage.Cancelled) with { State = MemberState.Left, Replaces = null };
    }

    /// <summary>
    /// Adds to a member's own record the tokens that it inherited from members that have left, and returns the updated record. The ring
    /// does not change, because the departed members' records already assign these tokens to it.
    /// </summary>
    /// <returns>Null if there are no tokens to add, or if the member is not ready or has a ring change in progress.</returns>
    public static MemberRecord? AdoptTransferredTokens(IReadOnlyCollection<MemberRecord> records, MemberRecord successor)
    {
        if (successor.State != MemberState.Ready || successor.RingChangePhase != ChangePhase.None)
        {
            return null;
        }

        var inherited = records.Where(record => record.State == MemberState.Left).SelectMany(record => record.TokenSuccessors)
            .Where(transfer => transfer.SuccessorId == successor.NodeId && !IsTokenAdopted(transfer, successor))
            .Select(transfer => transfer.Token).ToList();
        return inherited.Count == 0
            ? null
            : successor.WithNextVersion() with { Tokens = NewestTokenPerPosition(successor.Tokens.Concat(inherited)) };
    }

    /// <summary>
    /// Finds a member that inherited ring tokens from a departed member, but has not yet added them to its own membership entry. While
    /// there is such a successor, the departed member's entry must not change, because it is the only one that assigns those tokens.
    /// </summary>
    /// <returns>The successor's ID; null if there is none.</returns>
    public static string? FindSuccessorWithUnadoptedTokens(IReadOnlyCollection<MemberRecord> records, MemberRecord departed)
    {
        foreach (var transfer in departed.TokenSuccessors)
        {
            var successor = records.FirstOrDefault(record => record.NodeId == transfer.SuccessorId);
            if (successor is { State: MemberState.Ready or MemberState.Leaving } && !IsTokenAdopted(transfer, successor))
            {
                return successor.NodeId;
            }
        }

        return null;
    }

    /// <summary>Returns the members of the ring as it will be after all ring changes in progress have finished.</summary>
    internal static IReadOnlyList<RingMember> RingMembersAfterAllChanges(IReadOnlyCollection<MemberRecord> records) =>
        RingTransition.RingMembersOf(records, _ => true);

    private static MemberRecord RevertRingChange(MemberRecord changing) =>
        changing.WithNextRingChangeStep() with
        {
            State = changing.State == MemberState.Pending ? MemberState.New : MemberState.Ready,
            RingChangePhase = ChangePhase.None,
            TokensAfterRingChange = [],
            ZoneTableAfterRingChange = null,
            TokenSuccessors = [],
            Replaces = changing.State == MemberState.Pending ? changing.Replaces : null,
            ReplacedMemberIncarnation = 0,
            IsRemoved = false,
            IsRemovalForced = false,
            OwnersThatMissedTransfer = [],
        };

    /// <summary>
    /// Keeps one token per ring position, the one with the highest ownership version, and returns the kept tokens in ring order.
    /// </summary>
    private static ImmutableArray<Token> NewestTokenPerPosition(IEnumerable<Token> tokens) =>
        [.. tokens.GroupBy(token => token.Partition).Select(claims => claims.Max()).Order()];

    private static bool IsTokenAdopted(TokenTransfer transfer, MemberRecord successor) =>
        successor.Tokens.Any(
            token => token.Partition == transfer.Token.Partition && token.OwnershipVersion >= transfer.Token.OwnershipVersion);
}
