using DaprDynamo.Core.Paxos;
using Xunit;

namespace DaprDynamo.UnitTests.Paxos;

public sealed class UncommittedWriteTests
{
    private static readonly Ballot Ballot = new(1, 1);
    private static readonly Proposal Write = RegisterSamples.ProposalOf(new(Ballot, 1));
    private static readonly Proposal Recovered = Write with { Id = new(new(2, 1), 2) };
    private static readonly PeerVote OneOfTwo = new(Write.Id, PeerCount: 2);

    [Fact]
    public void Votes_of_all_peers_reveal_the_write_also_during_its_recovery()
    {
        Assert.Same(Write.NewRecord, UncommittedWrite.Find([new(Write, OneOfTwo), new(Write, OneOfTwo)]));
        Assert.Same(Write.NewRecord, UncommittedWrite.Find([new(Recovered, OneOfTwo), new(Write, OneOfTwo)]));
    }

    [Fact]
    public void Majority_without_all_peers_does_not_tell()
    {
        var oneOfFour = OneOfTwo with { PeerCount = 4 };

        Assert.Null(UncommittedWrite.Find([new(Write, LastPeerVote: default), new(Write, OneOfTwo)]));
        Assert.Null(UncommittedWrite.Find([new(Write, oneOfFour), new(Write, oneOfFour), new(Write, oneOfFour)]));
    }

    [Fact]
    public void No_votes_do_not_tell() => Assert.Null(UncommittedWrite.Find([]));

    [Fact]
    public void Replica_without_a_proposal_shows_that_the_records_suffice() =>
        Assert.True(UncommittedWrite.Find([new(Write, OneOfTwo), new(Accepted: null, LastPeerVote: default)])!.IsEmpty);

    [Fact]
    public void Later_proposal_shows_that_the_records_suffice_only_within_one_ballot()
    {
        var next = Write with { Id = new(Ballot, 2) };

        Assert.True(UncommittedWrite.Find([new(next, LastPeerVote: default), new(Write, OneOfTwo)])!.IsEmpty);
        Assert.Null(UncommittedWrite.Find([new(Recovered, LastPeerVote: default), new(Write, OneOfTwo)]));
    }
}
