using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;

namespace DaprDynamo.UnitTests.Paxos;

/// <summary>Generates random Paxos acceptor states (registers) that the replicas of one key could hold.</summary>
internal static class RegisterSamples
{
    internal static readonly Actor Writer = new("node-1", 7, 1);

    /// <summary>
    /// Generates Paxos registers that are consistent with each other, as in a real cluster: a proposal ID always identifies the same
    /// proposal, and a register that has committed a proposal holds the receipts (stored request outcomes) of all earlier ones.
    /// </summary>
    internal static Arbitrary<Register> Registers() => (
        from promised in Ballots()
        from committed in Ids()
        from accepted in Ids()
        from hasAccepted in Gen.Elements(true, false)
        select new Register
        {
            PromisedBallot = hasAccepted && accepted.Ballot > promised ? accepted.Ballot : promised,
            LastCommittedProposalId = committed,
            Accepted = hasAccepted && accepted > committed ? ProposalOf(accepted) : null,
            Receipts = [.. Enumerable.Range(0, (int)((3 * committed.Ballot.Number) + committed.Step)).Select(ReceiptOf)],
        }).ToArbitrary();

    internal static Gen<Ballot> Ballots() =>
        from number in Gen.Choose(0, 3)
        from proposer in Gen.Elements(0UL, 1UL, ulong.MaxValue)
        select number == 0 ? Ballot.None : new Ballot((ulong)number, proposer);

    /// <summary>Derives a proposal from its ID, so that equal IDs give equal proposals.</summary>
    internal static Proposal ProposalOf(ProposalId id)
    {
        var dot = new Dot(Writer, (id.Ballot.Number * 8) + id.Step);
        var change = id.Step % 2 == 0
            ? DottedVersionVectorSet.Empty
            : DottedVersionVectorSet.FromParts(VersionVector.Of(dot), [new Sibling(dot, "1"u8.ToArray())]);
        var key = Key.FromText("schlüssel");
        var rejection = new Receipt(9, Write: null) { RequestFingerprint = 1, RejectedOperationNumber = 300 };
        TransactionRole? role = (id.Ballot.Number, id.Step) switch
        {
            (3, 1) => new Intent(AttemptId: 1, Id: 2, key, StartOrder: 3) { Receipt = rejection, MayBeAcknowledged = true },
            (3, 2) => new Decision(AttemptId: 1, [new(key, Id: 2), new(key, ulong.MaxValue)]),
            _ => null,
        };
        return new Proposal(id, change, [ReceiptOf((int)id.Step)]) { Role = role };
    }

    /// <summary>Compares two registers by their encoded bytes.</summary>
    internal static bool AreSame(Register one, Register other) =>
        RegisterCodec.Encode(one).AsSpan().SequenceEqual(RegisterCodec.Encode(other));

    private static Gen<ProposalId> Ids() =>
        from ballot in Ballots()
        from step in Gen.Choose(1, 3)
        select ballot == Ballot.None ? ProposalId.None : new ProposalId(ballot, (ulong)step);

    private static Receipt ReceiptOf(int number) => new((ulong)number + 100, number % 3 == 0 ? null : new Dot(Writer, (ulong)number));
}
