using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using Xunit;
using static DaprDynamo.UnitTests.Paxos.RegisterSamples;

namespace DaprDynamo.UnitTests.Paxos;

/// <summary>Tests which proposal of an earlier proposer a new proposer must complete.</summary>
public class InProgressProposalTests
{
    private static readonly ImmutableArray<ImmutableArray<string>> ThreeReplicas = [["a", "b", "c"]];
    private static readonly ProposalId First = new(new Ballot(1, 1), 1);
    private static readonly ProposalId Second = new(new Ballot(2, 1), 1);

    [Fact]
    public void Proposal_that_a_majority_may_have_accepted_is_recovered()
    {
        Assert.Equal(First, FindInProgress(ThreeReplicas, ("a", First), ("b", First), ("c", null)));
        Assert.Equal(First, FindInProgress(ThreeReplicas, ("a", First), ("b", null)));
        Assert.Null(FindInProgress(ThreeReplicas, ("a", First), ("b", null), ("c", null)));
    }

    [Fact]
    public void Proposal_needs_recovery_if_a_higher_ballot_may_hide_that_it_was_chosen()
    {
        Assert.Equal(First, FindInProgress(ThreeReplicas, ("a", First), ("b", Second), ("c", null)));
        Assert.Null(FindInProgress(ThreeReplicas, ("a", First), ("b", First with { Step = First.Step + 1 }), ("c", null)));
    }

    [Fact]
    public void Committed_proposal_supersedes_earlier_accepted_ones() =>
        Assert.Null(InProgressProposal.Find(ThreeReplicas, nodeId => nodeId switch
    {
        "a" => RegisterWithAccepted(First),
        "b" => Register.Empty.Commit(Second, []),
        _ => null,
    }));

    [Fact]
    public void Proposal_accepted_by_a_majority_of_the_old_owners_is_recovered_during_a_move() =>
        Assert.Equal(First, FindInProgress([["a", "b", "c"], ["b", "c", "d"]], ("a", First), ("b", First), ("c", null), ("d", null)));

    private static ProposalId? FindInProgress(
        ImmutableArray<ImmutableArray<string>> groups, params (string NodeId, ProposalId? Accepted)[] responses) =>
        InProgressProposal.Find(groups, nodeId =>
            responses.Where(response => response.NodeId == nodeId)
                .Select(response => RegisterWithAccepted(response.Accepted)).SingleOrDefault())?.Id;

    private static Register RegisterWithAccepted(ProposalId? id) =>
        id is { } proposalId ? Register.Empty.Promise(proposalId.Ballot)!.Accept(ProposalOf(proposalId))! : Register.Empty;
}
