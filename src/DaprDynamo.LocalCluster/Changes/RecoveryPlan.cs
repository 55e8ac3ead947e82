using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Changes;

/// <summary>The members that <c>recover</c> removes, and the data that may be lost with them. <c>--json</c> prints it.</summary>
/// <param name="Lost">The IDs of the members that do not respond.</param>
/// <param name="Survivors">The IDs of the members that own partitions and respond.</param>
/// <param name="Partitions">The number of partitions of the ring.</param>
/// <param name="PartitionsAtRisk">The number of surviving partitions whose lost and incomplete replicas form a write quorum.</param>
/// <param name="PartitionsLost">The number of partitions without a surviving replica.</param>
internal sealed record RecoveryPlan(
    IReadOnlyList<string> Lost, IReadOnlyList<string> Survivors, int Partitions, int PartitionsAtRisk, int PartitionsLost)
{
    /// <summary>Plans the recovery from one node's view.</summary>
    /// <exception cref="ToolException">The cluster cannot be recovered through that node, or needs no forced removal.</exception>
    internal static RecoveryPlan Create(MembersResponse members, RingResponse ring)
    {
        if (members.Members.Count == 0 || members.Members.Any(member => member.IsSelf && HasDeparted(member)))
        {
            throw new ToolException("The node is not a member of the cluster. Pass the URL of a surviving member with --address.");
        }

        var lost = members.Members.Where(IsLost).ToList();
        var survivors = members.Members.Where(member => member.State == MemberState.Ready && !IsLost(member)).ToList();
        if (survivors.Count == 0)
        {
            throw new ToolException("No member that would keep the data responds. Start one, or restore a backup into a new cluster.");
        }

        var lostIds = lost.ConvertAll(member => member.NodeId);
        var surviving = ring.PreferenceLists.Where(owners => !owners.All(lostIds.Contains)).ToList();
        var voters = members.Members.Where(OwnsPartitions).ToList();
        var hasMajority = voters.Count(voter => !IsLost(voter)) * 2 > voters.Count;

        // Without a majority no survivor is ready, so only then does being unready say nothing about its data.
        var doubtful = survivors.Where(member => hasMajority ? !IsServing(member) : member.IncompleteCopies is not null);
        List<string> missingIds = [.. lostIds, .. doubtful.Select(member => member.NodeId)];
        var plan = new RecoveryPlan(
            lostIds,
            survivors.ConvertAll(member => member.NodeId),
            ring.Partitions,
            PartitionsAtRisk: surviving.Count(owners =>
                owners.Any(lostIds.Contains) && owners.Count(missingIds.Contains) >= ring.WriteQuorum),
            PartitionsLost: ring.Partitions - surviving.Count);

        // A careless call must not evict a restarting node from a cluster that needs no force to change its ring.
        if (lost.Count > 0 && hasMajority && plan.PartitionsLost == 0)
        {
            throw new ToolException(
                $"A majority of the members responds, so nothing was changed. Start or replace {string.Join(", ", lostIds)}, "
                + "or use 'remove'.");
        }

        return plan;
    }

    /// <summary>Returns whether a member has yet to be removed: it does not respond, or its removal is unfinished.</summary>
    internal static bool IsLost(MemberResponse member) =>
        member.State != MemberState.Left && (member.IsRemoved || member.Health == MemberHealth.Suspect);

    /// <summary>Returns whether a member is in the ring. <see cref="RingResponse.Members"/> also lists nodes that wait to join.</summary>
    internal static bool OwnsPartitions(MemberResponse member) => member.State is MemberState.Ready or MemberState.Leaving;

    /// <summary>Returns whether a member can serve all its partitions.</summary>
    internal static bool IsServing(MemberResponse member) =>
        member is { Health: MemberHealth.Up, IsReady: not false, IncompleteCopies: null };

    /// <summary>Returns the lines that the operator reads before confirming.</summary>
    internal IEnumerable<string> Describe()
    {
        yield return $"Not responding: {string.Join(", ", Lost)}. Surviving: {string.Join(", ", Survivors)}.";
        if (PartitionsLost > 0)
        {
            yield return $"{PartitionsLost} of {Partitions} partitions have no surviving replica. Their keys will be lost.";
        }

        yield return PartitionsAtRisk > 0
            ? $"{PartitionsAtRisk} of {Partitions} partitions may lose acknowledged writes and deletes that no survivor received. "
                + "Counters can go back, and a held lock can be granted again."
            : "Writes that no survivor received, such as those with quorum=1, will be lost.";
        yield return "Make sure that the lost nodes cannot start again with their data: they could serve clients as a second cluster.";
    }

    private static bool HasDeparted(MemberResponse member) => member.IsRemoved || member.State == MemberState.Left;
}
