using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>Where a member stands on its way through a cluster. Numbers are stored and sent: only ever add to them.</summary>
public enum MemberState
{
    /// <summary>Known, and holds nothing yet.</summary>
    New = 1,

    /// <summary>Takes over its partitions: already written to, not yet read from.</summary>
    Pending = 2,

    /// <summary>Serves its partitions.</summary>
    Ready = 3,

    /// <summary>Hands its partitions over.</summary>
    Leaving = 4,

    /// <summary>Holds nothing any more.</summary>
    Left = 5,
}

/// <summary>
/// How far the change of the ring has come that a member's record describes. Numbers are stored and sent: only ever add to
/// them.
/// </summary>
public enum ChangePhase
{
    /// <summary>The record describes no change.</summary>
    None = 0,

    /// <summary>Reads go to the old owners, writes to old and new ones; the new ones copy what the old ones hold.</summary>
    Copying = 1,

    /// <summary>Reads go to the new owners, writes still to both, until no member reads from the old ones any more.</summary>
    Switched = 2,
}

/// <summary>
/// What a node may only use once every member's release knows it, in the order in which releases learned it. Numbers are stored and sent:
/// only ever add to them.
/// </summary>
public enum Feature
{
    /// <summary>Nothing beyond what all releases know.</summary>
    None = 0,

    /// <summary>Records whose values have an end or a content type.</summary>
    ValueFields = 1,

    /// <summary>Operations that a majority of a key's replicas decides.</summary>
    DecidedOperations = 2,

    /// <summary>Questions about many keys at once.</summary>
    ManyKeys = 3,

    /// <summary>Values that end.</summary>
    Expiry = 4,

    /// <summary>Receipts of idempotent requests are stored apart from registers, with a fingerprint and an expiry.</summary>
    Receipts = 5,
}

/// <summary>A token that a member which leaves hands to another.</summary>
/// <param name="SuccessorId">Who gets it.</param>
/// <param name="Token">The position, with a claim above the leaver's own.</param>
public readonly record struct TokenTransfer(string SuccessorId, Token Token);

/// <summary>
/// What a member says of itself. Only the member writes its record, or, once it has been removed, those who removed it; of
/// two records of one member the one with the higher incarnation, then version, holds. Every release compares them so. The two
/// numbers are chosen such that members who were cut off from each other come to know the same:
/// <list type="bullet">
/// <item>Only others raise the incarnation: they do when they take the member out. A member that returns takes the incarnation that
/// it is told of. Where nobody has heard of its removal it stays below that, however often it starts.</item>
/// <item>The version ends with a fingerprint of what the record says (see <see cref="Sealed"/>), so that two records which were
/// written at the same time and say different things never have the same version.</item>
/// </list>
/// </summary>
/// <param name="NodeId">The member's id: lower-case letters, digits and hyphens.</param>
/// <param name="Address">Where peers reach it: an absolute http or https address.</param>
/// <param name="Zone">What fails together with it: a rack, a zone. Replicas are spread over zones.</param>
/// <param name="State">Where it stands.</param>
/// <param name="Incarnation">Counts how often others took the member out; earlier releases also counted its returns.</param>
/// <param name="Version">Rises with each change, and by more when the member begins a new life with an empty disk.</param>
/// <param name="Tokens">The ring positions it claims, in the order of the ring.</param>
public sealed record MemberRecord(
    string NodeId, Uri Address, string Zone, MemberState State, ulong Incarnation, ulong Version, ImmutableArray<Token> Tokens)
{
    /// <summary>The newest feature of this release.</summary>
    public const Feature NewestFeature = Feature.Receipts;

    // 53 bits are in use, which numbers in JSON can hold: 11 count the lives, 14 the changes in each, and 28 are the fingerprint.
    private const int FingerprintBits = 28;
    private const int ChangeBits = 14;
    private const ulong FingerprintMask = (1UL << FingerprintBits) - 1;

    /// <summary>How far the change has come that this record describes.</summary>
    public ChangePhase Phase { get; init; }

    /// <summary>The positions it claims once the change is done. Empty outside of a change, and for a member that leaves.</summary>
    public ImmutableArray<Token> NextTokens { get; init; } = [];

    /// <summary>Who takes over the positions of a member that leaves. Kept when it has left: the heirs' own records follow later.</summary>
    public ImmutableArray<TokenTransfer> Successors { get; init; } = [];

    /// <summary>The dead member whose positions this one takes over, or is to while it is new; null for none.</summary>
    public string? Replaces { get; init; }

    /// <summary>The life of the dead member that is replaced: a later one is a member of its own.</summary>
    public ulong ReplacesIncarnation { get; init; }

    /// <summary>Whether others took it out of the cluster: then its record is theirs to write.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>
    /// Whether an operator had the member taken out by force: the change goes on though most members are silent, or nobody is
    /// left who keeps some of its partitions.
    /// </summary>
    public bool IsForced { get; init; }

    /// <summary>
    /// Members that were to take over a part of what a removed member kept, and were down: they are owners without a copy, and
    /// must copy all they hold anew before anything they say counts.
    /// </summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>The newest feature that the member's release knows, and with it all before.</summary>
    public Feature Knows { get; init; }

    /// <summary>
    /// How many steps of changes of the ring this member has made. The sum over all members tells two views apart by age.
    /// Never falls, over all of the member's lives.
    /// </summary>
    public ulong RingSteps { get; init; }

    /// <summary>Tells the lives of the member apart: each begins with an empty disk.</summary>
    public ulong Life => Version >> (FingerprintBits + ChangeBits);

    /// <summary>Counts the changes of the record, over all lives.</summary>
    internal ulong Change => Version >> FingerprintBits;

    /// <summary>Whether the member belongs to the cluster still.</summary>
    public bool IsPresent => State != MemberState.Left;

    /// <summary>Whether this record holds over another of the same member; any record holds over none.</summary>
    public bool Supersedes(MemberRecord? other) =>
        other is null || Incarnation > other.Incarnation || (Incarnation == other.Incarnation && Version > other.Version);

    /// <summary>The record as the next version of itself, to be changed and then <see cref="Sealed"/>.</summary>
    public MemberRecord Next() => this with { Version = (Change + 1) << FingerprintBits };

    /// <summary>The record as the next version of itself, one step of the ring further.</summary>
    public MemberRecord NextStep() => Next() with { RingSteps = RingSteps + 1 };

    /// <summary>The record as the first version of the member's next life: above all that it may have said in this one.</summary>
    public MemberRecord NextLife() => this with { Version = (Life + 1) << (FingerprintBits + ChangeBits) };

    /// <summary>The record with the fingerprint of what it says in its version; one that has it, or is from an earlier release, as it is.</summary>
    public MemberRecord Sealed()
    {
        if ((Version & FingerprintMask) != 0)
        {
            return this;
        }

        var fingerprint = BinaryPrimitives.ReadUInt64LittleEndian(MD5.HashData(MemberRecordCodec.Encode(this))) & FingerprintMask;
        return this with { Version = Version | Math.Max(1, fingerprint) };
    }
}
