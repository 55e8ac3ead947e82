using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The value-selection rule of Paxos phase 1: a new proposer must complete an earlier proposal that may have been chosen but is not
/// committed. Unlike in classic Paxos, a proposal that provably was not accepted by a majority is abandoned. Completing it would be unsafe,
/// because the preconditions of its writes were checked against the records of only a minority of the replicas.
/// </summary>
public static class InProgressProposal
{
    /// <summary>Finds the earlier proposer's uncommitted proposal that the new proposer must complete before it makes its own.</summary>
    /// <param name="replicaSets">The key's replica sets, of which there are several during a ring change. A proposal may have been chosen
    /// if a majority of any one set may have accepted it, because the earlier proposer may have used either the old or the new
    /// ring.</param>
    /// <param name="registerOf">Returns a replica's register; null if the replica did not respond or may have lost data. Such a replica is
    /// assumed to have accepted any proposal.</param>
    /// <returns>The newest uncommitted proposal that may have been chosen; null if there is none.</returns>
    public static Proposal? Find(ImmutableArray<ImmutableArray<string>> replicaSets, Func<string, Register?> registerOf)
    {
        ArgumentNullException.ThrowIfNull(registerOf);
        var replicas = replicaSets.SelectMany(static group => group).Distinct(StringComparer.Ordinal);
        List<Register> registers = [.. replicas.Select(registerOf).OfType<Register>()];
        var committed = registers.Select(static register => register.LastCommittedProposalId).DefaultIfEmpty().Max();
        return registers
            .Select(static register => register.Accepted)
            .OfType<Proposal>()
            .Where(proposal => proposal.Id > committed)
            .OrderByDescending(static proposal => proposal.Id)
            .FirstOrDefault(MayBeChosen);

        bool MayBeChosen(Proposal proposal) =>
            replicaSets.Any(group => Majority.IsReachedBy([group], nodeId => MayHaveAccepted(registerOf(nodeId), proposal.Id)));
    }

    /// <summary>
    /// Returns whether a replica may have accepted the given proposal. True if the replica's Paxos state is unknown (null), holds that
    /// proposal, or holds a proposal with a higher ballot, which may have overwritten the given one. A later proposal with the same ballot
    /// does not count, because the previous one was then abandoned, or is committed by a majority or by that replica.
    /// </summary>
    private static bool MayHaveAccepted(Register? register, ProposalId id) =>
        register is null || (register.Accepted is { } accepted && (accepted.Id == id || accepted.Id.Ballot > id.Ballot));
}
