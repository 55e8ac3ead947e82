using System.Collections.Immutable;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The rule for a ballot that a proposer has prepared before it evicted the key's state. Phase 1 then writes nothing, because the promise
/// exists, but the proposer no longer knows how its last proposal ended.
/// </summary>
public static class ReusedBallot
{
    /// <summary>
    /// Returns whether the proposer may continue with the ballot. Within one ballot, a proposal may follow a chosen one only after a
    /// majority has committed that; see <see cref="InProgressProposal"/>. If the key has unfinished work, it needs a higher ballot.
    /// </summary>
    /// <param name="majority">The registers of a majority that has promised it.</param>
    public static bool MayContinue(Ballot ballot, ImmutableArray<Register> majority)
    {
        var committed = majority.Max(static register => register.LastCommittedProposalId);
        return majority.All(register =>
            register.Accepted is null && (committed.Ballot != ballot || register.LastCommittedProposalId == committed));
    }
}
