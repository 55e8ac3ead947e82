using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;
using static DaprDynamo.UnitTests.Paxos.RegisterSamples;

namespace DaprDynamo.UnitTests.Paxos;

/// <summary>Tests the acceptor's rules: what one replica may promise, accept and commit for a key.</summary>
public class RegisterTests
{
    private static readonly Ballot First = new(1, 1);
    private static readonly Ballot Second = new(2, 1);

    [Fact]
    public void Promised_ballot_never_decreases() =>
        Prop.ForAll(Registers(), Registers(), Ballots().ToArbitrary(), (register, other, ballot) =>
        {
            var proposal = ProposalOf(new ProposalId(ballot, 1));
            Register?[] after =
            [
                register.Promise(ballot), register.Accept(proposal), register.Commit(proposal.Id, proposal.Receipts), register.Merge(other),
                register.InvalidateBallots(),
            ];
            return after.All(next => next is null || next.PromisedBallot >= register.PromisedBallot)
                && (register.Promise(ballot) is null) == (ballot < register.PromisedBallot);
        }).CheckSeeded();

    [Fact]
    public void Only_the_promised_ballot_is_accepted() =>
        Prop.ForAll(Registers(), Ballots().ToArbitrary(), (register, ballot) =>
            register.Accept(ProposalOf(new ProposalId(ballot, 9))) is null
                == (ballot != register.PromisedBallot || ballot < register.LastCommittedProposalId.Ballot)).CheckSeeded();

    [Fact]
    public void Older_proposal_of_the_same_ballot_is_rejected()
    {
        var register = Register.Empty.Promise(First)!.Accept(ProposalOf(new(First, 2)))!;

        Assert.Null(register.Accept(ProposalOf(new(First, 1))));
        Assert.Same(register, register.Accept(ProposalOf(new(First, 2))));
    }

    [Fact]
    public void Commit_clears_an_accepted_proposal_with_the_same_or_a_lower_ID()
    {
        var register = Register.Empty.Promise(First)!.Accept(ProposalOf(new(First, 2)))!;

        Assert.Equal(new(First, 2), register.Commit(new(First, 1), []).Accepted!.Id);
        Assert.Null(register.Commit(new(First, 2), []).Accepted);
        Assert.Null(register.Commit(new(Second, 1), []).Accepted);
        Assert.Equal(new(Second, 1), register.Commit(new(Second, 1), []).Commit(new(First, 1), []).LastCommittedProposalId);
    }

    [Fact]
    public void Acceptor_needs_a_new_promise_after_its_ballots_are_invalidated()
    {
        var closed = Register.Empty.Promise(First)!.InvalidateBallots();

        Assert.Null(closed.Accept(ProposalOf(new(First, 1))));
        Assert.Null(closed.Promise(First));
        Assert.NotNull(closed.Promise(Second)!.Accept(ProposalOf(new(Second, 1))));
    }

    [Fact]
    public void Acceptor_rejects_old_ballots_after_its_Paxos_state_is_deleted()
    {
        var dropped = Register.ForKeyWithoutRegister(First.Number);

        Assert.Null(dropped.Promise(First));
        Assert.Null(dropped.Accept(ProposalOf(new(First, 1))));
        Assert.NotNull(dropped.Promise(Second));
    }

    [Fact]
    public void Merge_is_commutative_associative_and_idempotent() =>
        Prop.ForAll(Registers(), Registers(), Registers(), (a, b, c) =>
            AreSame(a.Merge(b), b.Merge(a))
            && AreSame(a.Merge(b).Merge(c), a.Merge(b.Merge(c)))
            && AreSame(a.Merge(a), a)
            && AreSame(a.Merge(b).Merge(b), a.Merge(b))).CheckSeeded();

    [Fact]
    public void Merging_two_Paxos_states_keeps_their_promises_proposals_and_newest_receipts() =>
        Prop.ForAll(Registers(), Registers(), (a, b) =>
        {
            var both = a.Merge(b);
            return ((Register[])[a, b])
                .All(one => both.PromisedBallot >= one.PromisedBallot && both.LastCommittedProposalId >= one.LastCommittedProposalId
                    && (one.Accepted is null || both.Accepted?.Id >= one.Accepted.Id || both.LastCommittedProposalId >= one.Accepted.Id)
                    && (one.LastCommittedProposalId <= (ReferenceEquals(one, a) ? b : a).LastCommittedProposalId
                        || one.Receipts.All(both.Receipts.Contains)));
        }).CheckSeeded();

    [Fact]
    public void Paxos_state_keeps_only_the_request_outcomes_of_its_newest_commit()
    {
        Receipt[] receipts = [.. Enumerable.Range(1, 3).Select(id => new Receipt((ulong)id, null) { RequestFingerprint = 9 })];
        var older = Register.Empty.Commit(new(First, 1), [receipts[0]]);
        var newer = older.Commit(new(First, 3), [receipts[2]]);

        Assert.Equal([receipts[2]], newer.Receipts.ToArray());
        Assert.Equal([receipts[2]], newer.Commit(new(First, 2), [receipts[1]]).Commit(new(First, 4), []).Receipts.ToArray());
        Assert.Equal([receipts[2]], older.Merge(newer).Receipts.ToArray());
        Assert.Equal([receipts[2]], RegisterCodec.Decode(RegisterCodec.Encode(newer.Merge(older))).Receipts.ToArray());
    }

    [Fact]
    public void Paxos_register_is_unchanged_after_encoding_and_decoding() =>
        Prop.ForAll(Registers(), register =>
        {
            var read = RegisterCodec.Decode(RegisterCodec.Encode(register));
            return AreSame(read, register)
                && (read.PromisedBallot, read.LastCommittedProposalId, read.Accepted?.Id)
                    == (register.PromisedBallot, register.LastCommittedProposalId, register.Accepted?.Id)
                && read.Receipts.SequenceEqual(register.Receipts)
                && read.Accepted?.Role as Intent == register.Accepted?.Role as Intent
                && (read.Accepted?.NewRecord ?? DottedVersionVectorSet.Empty)
                    .Equals(register.Accepted?.NewRecord ?? DottedVersionVectorSet.Empty);
        }).CheckSeeded();

    [Fact]
    public void Decoding_a_corrupt_register_throws_no_exception_but_InvalidDataException() =>
        Prop.ForAll(Registers(), ArbMap.Default.ArbFor<NonNegativeInt>(), (register, position) =>
        {
            var bytes = RegisterCodec.Encode(register);
            var flipped = bytes.ToArray();
            flipped[position.Get / 8 % bytes.Length] ^= (byte)(1 << (position.Get % 8));
            return IsDecodedOrRejected(flipped) && IsDecodedOrRejected(bytes[..(position.Get % bytes.Length)]);
        }).CheckSeeded();

    private static bool IsDecodedOrRejected(byte[] bytes)
    {
        try
        {
            return RegisterCodec.Decode(bytes) is not null;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }
}
