using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.HttpApi.Health;

/// <summary>
/// The data that may be lost if the members that do not respond never return. They are counted together, although they are removed one at
/// a time, so that the operator learns the cost before the first removal.
/// </summary>
/// <param name="LostIds">The members that are given up.</param>
/// <param name="Partitions">The number of partitions of the ring.</param>
/// <param name="PartitionsAtRisk">The number of surviving partitions whose lost and incomplete replicas may form a write quorum.</param>
/// <param name="PartitionsLost">The number of partitions without a surviving replica.</param>
public sealed record RemovalRisk(IReadOnlyList<string> LostIds, int Partitions, int PartitionsAtRisk, int PartitionsLost)
{
    /// <summary>Whether a write can be lost although a write quorum of its replicas has stored it.</summary>
    public bool MayLoseWrites => PartitionsAtRisk + PartitionsLost > 0;

    /// <summary>Assesses one node's view.</summary>
    /// <param name="members">The node's member list.</param>
    /// <param name="ring">The node's ring.</param>
    /// <param name="removedId">A member that is given up even if it responds; null for none.</param>
    public static RemovalRisk Of(MembersResponse members, RingResponse ring, string? removedId = null)
    {
        var lostIds = members.Members.Where(member => MemberMajority.IsLost(member) || member.NodeId == removedId)
            .Select(member => member.NodeId).ToList();
        var surviving = ring.PreferenceLists.Where(owners => owners.Count == 0 || !owners.All(lostIds.Contains)).ToList();

        // Without a majority no survivor is ready, so only then does being unready say nothing about its data.
        var hasMajority = MemberMajority.Of(members).IsReached;
        var doubtful = members.Members.Where(member => member.State != MemberState.Left && !lostIds.Contains(member.NodeId))
            .Where(member => member.IncompleteCopies is not null || (hasMajority && MemberConditions.IsCatchingUp(member)))
            .ToList();
        List<string> missingIds = [.. lostIds, .. doubtful.Select(member => member.NodeId)];

        // An incomplete copy can wait for a lost member that no longer owns the partition, so count the partitions of its owner too.
        var waitingIds = doubtful.Where(member => member.IncompleteCopies?.WaitsFor.Any(lostIds.Contains) == true)
            .Select(member => member.NodeId).ToList();
        var withLostQuorum = surviving.Count(owners => HasQuorumAmong(owners, lostIds));
        var withDoubtfulQuorum = surviving.Count(owners => HasQuorumAmong(owners, missingIds) || owners.Any(waitingIds.Contains));

        // Heartbeats say how many copies are incomplete, but not which, so use that number as a bound.
        var doubtfulCopies = doubtful.Sum(member => member.IncompleteCopies?.Partitions ?? ring.Partitions);
        var atRisk = Math.Min(withDoubtfulQuorum, withLostQuorum + doubtfulCopies);
        return new(lostIds, ring.Partitions, atRisk, PartitionsLost: ring.PreferenceLists.Count - surviving.Count);

        bool HasQuorumAmong(IReadOnlyList<string> owners, List<string> nodeIds) =>
            owners.Any(lostIds.Contains) && owners.Count(nodeIds.Contains) >= Math.Min(ring.WriteQuorum, owners.Count);
    }

    /// <summary>Returns the message that the operator reads before giving the members up.</summary>
    public string Describe()
    {
        var lost = $"{FormatShare(PartitionsLost)} have no surviving replica. Their keys will be lost.";
        var atRisk = $"{FormatShare(PartitionsAtRisk)} may lose acknowledged writes and deletes that no survivor received. "
            + "Counters can go back, and a held lock can be granted again.";
        var effect = (PartitionsLost, PartitionsAtRisk) switch
        {
            (0, 0) => $"{FormatShare(0)} lose a write quorum. Only writes that no survivor received, as with quorum=1, will be lost.",
            (0, _) => atRisk,
            (_, 0) => lost,
            _ => $"{lost} Another {atRisk}",
        };
        return $"Without {ProblemText.ListNodes(LostIds)}, {effect}";
    }

    private string FormatShare(int count) => FormattableString.Invariant($"{count:N0} of {Partitions:N0} partitions");
}
