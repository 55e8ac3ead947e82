using System.Collections.Immutable;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The value-selection rule of Paxos phase 1: a new proposer must complete a proposal that may have been chosen but is not committed.
/// Unlike classic Paxos, a proposal that no majority can have accepted is abandoned, because its conditions were checked against the
/// records of a minority only.
/// </summary>
public static class InProgressProposal
{
    /// <summary>Finds the proposal that the new proposer must complete.</summary>
    /// <param name="groups">
    /// The replica sets of the key. A majority of any one counts, because the earlier proposer may have used the previous or the next ring.
    /// </param>
    /// <param name="registerOf">
    /// Returns a replica's register; null if it did not respond or may have lost data, so that it may have accepted anything.
    /// </param>
    /// <returns>The newest uncommitted proposal that may have been chosen; null if there is none.</returns>
    public static Proposal? Find(ImmutableArray<ImmutableArray<string>> groups, Func<string, Register?> registerOf)
    {
        ArgumentNullException.ThrowIfNull(registerOf);
        var replicas = groups.SelectMany(static group => group).Distinct(StringComparer.Ordinal);
        List<Register> registers = [.. replicas.Select(registerOf).OfType<Register>()];
        var committed = registers.Select(static register => register.Committed).DefaultIfEmpty().Max();
        return registers
            .Select(static register => register.Accepted)
            .OfType<Proposal>()
            .Where(proposal => proposal.Id > committed)
            .OrderByDescending(static proposal => proposal.Id)
            .FirstOrDefault(MayBeChosen);

        bool MayBeChosen(Proposal proposal) =>
            groups.Any(group => Majority.IsReachedBy([group], nodeId => MayHaveAccepted(registerOf(nodeId), proposal.Id)));
    }

    /// <summary>
    /// A proposal with a higher ballot may have overwritten this one in the register. A later proposal of the same ballot does not count:
    /// its proposer sends it only after committing or abandoning this one.
    /// </summary>
    private static bool MayHaveAccepted(Register? register, ProposalId id) =>
        register is null || (register.Accepted is { } accepted && (accepted.Id == id || accepted.Id.Ballot > id.Ballot));
}
