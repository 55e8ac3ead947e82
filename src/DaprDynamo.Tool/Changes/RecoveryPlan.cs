using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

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

        var survivors = members.Members.Where(member => member.State == MemberState.Ready && !MemberMajority.IsLost(member)).ToList();
        if (survivors.Count == 0)
        {
            throw new ToolException("No member that would keep the data responds. Start one, or restore a backup into a new cluster.");
        }

        var risk = RemovalRisk.Of(members, ring);

        // A careless call must not evict a restarting node from a cluster that needs no force to change its ring.
        if (risk.LostIds.Count > 0 && MemberMajority.Of(members).IsReached && risk.PartitionsLost == 0)
        {
            throw new ToolException(
                $"A majority of the members responds, so nothing was changed. Start or replace {string.Join(", ", risk.LostIds)}, "
                + $"or use 'remove'. {risk.Describe()}");
        }

        return new(
            risk.LostIds, survivors.ConvertAll(member => member.NodeId), risk.Partitions, risk.PartitionsAtRisk, risk.PartitionsLost);
    }

    /// <summary>Returns the lines that the operator reads before confirming.</summary>
    internal IEnumerable<string> Describe()
    {
        yield return $"Not responding: {string.Join(", ", Lost)}. Surviving: {string.Join(", ", Survivors)}.";
        yield return new RemovalRisk(Lost, Partitions, PartitionsAtRisk, PartitionsLost).Describe();
        yield return "Make sure that the lost nodes cannot start again with their data: they could serve clients as a second cluster.";
    }

    private static bool HasDeparted(MemberResponse member) => member.IsRemoved || member.State == MemberState.Left;
}
