using DaprDynamo.Core.Paxos;
using Xunit;

namespace DaprDynamo.UnitTests.Paxos;

public sealed class UncommittedWriteTests
{
    private static readonly Ballot Ballot = new(1, 1);
    private static readonly Proposal Write = RegisterSamples.ProposalOf(new(Ballot, 1));

    [Fact]
    public void Votes_of_all_peers_reveal_the_write() =>
        Assert.Same(Write.NewRecord, UncommittedWrite.Find([new(Write, PeerCount: 2), new(Write, PeerCount: 2)]));

    [Theory]
    [InlineData(0, 2)]
    [InlineData(0, 0)]
    [InlineData(4, 4)]
    public void Majority_without_all_peers_does_not_tell(int first, int second) =>
        Assert.Null(UncommittedWrite.Find([new(Write, first), new(Write, second)]));

    [Fact]
    public void No_votes_do_not_tell() => Assert.Null(UncommittedWrite.Find([]));

    [Fact]
    public void Replica_without_a_proposal_shows_that_the_records_suffice() =>
        Assert.True(UncommittedWrite.Find([new(Write, PeerCount: 2), new(Accepted: null, PeerCount: 0)])!.IsEmpty);

    [Fact]
    public void Later_proposal_shows_that_the_records_suffice_only_within_one_ballot()
    {
        var next = Write with { Id = new(Ballot, 2) };
        var recovered = Write with { Id = new(new(2, 1), 2) };

        Assert.True(UncommittedWrite.Find([new(next, PeerCount: 2), new(Write, PeerCount: 2)])!.IsEmpty);
        Assert.Null(UncommittedWrite.Find([new(recovered, PeerCount: 2), new(Write, PeerCount: 2)]));
    }
}
