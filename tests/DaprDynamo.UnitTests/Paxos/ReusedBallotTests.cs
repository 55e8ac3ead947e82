using DaprDynamo.Core.Paxos;
using Xunit;

namespace DaprDynamo.UnitTests.Paxos;

public sealed class ReusedBallotTests
{
    private static readonly Ballot Earlier = new(1, 1);
    private static readonly Ballot Reused = new(2, 1);

    [Fact]
    public void Ballot_continues_after_commits_of_earlier_ballots_even_if_a_replica_missed_one() =>
        Assert.True(ReusedBallot.MayContinue(Reused, [Committed(Earlier, 2), Committed(Earlier, 1)]));

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public void Ballot_continues_after_its_own_commit_only_if_the_whole_majority_has_it(ulong otherStep, bool mayContinue) =>
        Assert.Equal(mayContinue, ReusedBallot.MayContinue(Reused, [Committed(Reused, 2), Committed(Reused, otherStep)]));

    [Fact]
    public void Ballot_does_not_continue_over_an_accepted_proposal() => Assert.False(
        ReusedBallot.MayContinue(Reused, [Register.Empty, new() { Accepted = RegisterSamples.ProposalOf(new(Earlier, 1)) }]));

    private static Register Committed(Ballot ballot, ulong step) => Register.Empty.Commit(new(ballot, step), []);
}
