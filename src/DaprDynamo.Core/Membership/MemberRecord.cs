using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>The lifecycle state of a member. The numeric values are stored and sent to peers, so they must never change.</summary>
public enum MemberState
{
    /// <summary>The member is known to the cluster but owns no partitions yet.</summary>
    New = 1,

    /// <summary>The member is joining and copies its partitions. It receives writes but serves no reads yet.</summary>
    Pending = 2,

    /// <summary>The member serves reads and writes for its partitions.</summary>
    Ready = 3,

    /// <summary>The member is transferring its partitions to the remaining members.</summary>
    Leaving = 4,

    /// <summary>The member has left the ring and owns no partitions.</summary>
    Left = 5,
}

/// <summary>
/// The phase of the ring change that a member record describes. The numeric values are stored and sent to peers, so they must never change.
/// </summary>
public enum ChangePhase
{
    /// <summary>The member has no ring change in progress.</summary>
    None = 0,

    /// <summary>
    /// The new owners of the moving partitions copy data from the old owners. Reads go to the old owners, and writes go to both.
    /// </summary>
    Copying = 1,

    /// <summary>
    /// Copying has finished, and reads go to the partitions' new owners. Writes go to both the old and the new owners, until no member
    /// reads from the old owners any more.
    /// </summary>
    Switched = 2,
}

/// <summary>A token (ring position) that a leaving member transfers to a remaining member.</summary>
/// <param name="SuccessorId">The ID of the member that receives the token.</param>
/// <param name="Token">The token. Its ownership version is higher than that of the leaving member's token, so it takes precedence.</param>
public readonly record struct TokenTransfer(string SuccessorId, Token Token);

/// <summary>
/// The gossiped state of one member. Only the member writes its record, except that other members write it after removing the member. Of
/// two records of the same member, the one with the higher incarnation wins, then the one with the higher version. Every release compares
/// them this way. Two rules make the members converge after a network partition:
/// <list type="bullet">
/// <item>Only other members increment the incarnation, when they remove the member. A returning member adopts the incarnation that its
/// peers report. However often it restarts, it cannot override a removal that it has not learned of.</item>
/// <item>The low bits of the version are a fingerprint of the content (see <see cref="WithFingerprint"/>), so two different records that
/// were written concurrently have different versions.</item>
/// </list>
/// </summary>
/// <param name="NodeId">The member's ID: lowercase letters, digits and hyphens.</param>
/// <param name="Address">The absolute HTTP or HTTPS address at which peers reach the member.</param>
/// <param name="Zone">The failure domain in which the ring places the member, unless a newer <see cref="ZoneTable"/> overrides it.</param>
/// <param name="State">The member's lifecycle state.</param>
/// <param name="Incarnation">Incremented when other members remove this one. Earlier releases also incremented it when it rejoined.</param>
/// <param name="Version">Increases with every change of the record, and jumps ahead when the member restarts with an empty disk.</param>
/// <param name="Tokens">The ring positions that the member claims, in ring order.</param>
public sealed record MemberRecord(
    string NodeId, Uri Address, string Zone, MemberState State, ulong Incarnation, ulong Version, ImmutableArray<Token> Tokens)
{
    // The bit layout of Version, which uses only 53 bits so that a JSON number holds it exactly. From high to low: 11 bits count the
    // member's restarts with an empty disk (the disk generation), 14 bits count the record's updates within that generation, and 28 bits
    // hold a hash of the record's content (the fingerprint).
    private const int FingerprintBits = 28;
    private const int UpdateCounterBitCount = 14;
    private const ulong FingerprintMask = (1UL << FingerprintBits) - 1;

    /// <summary>The phase of this member's ring change, if one is in progress.</summary>
    public ChangePhase RingChangePhase { get; init; }

    /// <summary>The tokens that the member will own after its ring change. Empty if it has no change in progress or is leaving.</summary>
    public ImmutableArray<Token> TokensAfterRingChange { get; init; } = [];

    /// <summary>
    /// For each token (ring position) of this member, the member that inherits the token when this member leaves. The list is kept after
    /// this member has left, because some time passes before the successors add the tokens to their own member records.
    /// </summary>
    public ImmutableArray<TokenTransfer> TokenSuccessors { get; init; } = [];

    /// <summary>
    /// The zone in the member's settings, which placement ignores; null if the member has none, or if it equals <see cref="Zone"/>.
    /// </summary>
    public string? ConfiguredZone { get; init; }

    /// <summary>The number of the newest zone table that the member has adopted, or that existed when it joined; 0 for none.</summary>
    public ulong ZoneTableNumber { get; init; }

    /// <summary>The table of a finished zone change; null for none. It stays in effect after this member has left.</summary>
    public ZoneTable? ZoneTable { get; init; }

    /// <summary>The table that this member's ring change applies; null if it has no change in progress, or changes no zones.</summary>
    public ZoneTable? ZoneTableAfterRingChange { get; init; }

    /// <summary>The ID of the dead member that this member replaces, or will replace when it joins; null for none.</summary>
    public string? Replaces { get; init; }

    /// <summary>
    /// The incarnation number that the dead member (<see cref="Replaces"/>) had when this member began to replace it. The dead member is
    /// excluded from the ring until it rejoins with a higher incarnation number.
    /// </summary>
    public ulong ReplacedMemberIncarnation { get; init; }

    /// <summary>
    /// Whether other members removed this member from the cluster. If so, they update this member record instead of the member itself.
    /// </summary>
    public bool IsRemoved { get; init; }

    /// <summary>
    /// Whether an operator forced the removal. A forced removal proceeds even if most members are unresponsive, or if some partitions have
    /// no surviving replica.
    /// </summary>
    public bool IsRemovalForced { get; init; }

    /// <summary>
    /// The IDs of the members that were down when this member was removed, and so became owners of its partitions without copying the data.
    /// Each of them must copy all its partitions again before its responses count toward a quorum.
    /// </summary>
    public ImmutableArray<string> OwnersThatMissedTransfer { get; init; } = [];

    /// <summary>The member's release and its step in the upgrade; see <see cref="UpgradeState"/>.</summary>
    public Feature NewestSupportedFeature { get; init; }

    /// <summary>
    /// Counts the steps of this member's ring changes (such as a join or a leave): each start, phase change and end adds one. The count
    /// never decreases, even if the member loses its disk. The sum of all members' counts is the ring's version, called the ring epoch.
    /// </summary>
    public ulong RingChangeStepCount { get; init; }

    /// <summary>The member's latest changes, oldest first, for operators. Releases before 0.8.0 recorded none.</summary>
    public ImmutableArray<MembershipChange> Changes { get; init; } = [];

    /// <summary>The member's disk generation. It increases whenever the member restarts with an empty disk.</summary>
    public ulong DiskGeneration => Version >> (FingerprintBits + UpdateCounterBitCount);

    /// <summary>
    /// A counter that increases with every update of this member record, even across the loss of the member's disk. It is stored in the
    /// high bits of <see cref="Version"/>; the low bits hold a hash of the record's content.
    /// </summary>
    internal ulong ChangeCounter => Version >> FingerprintBits;

    /// <summary>Whether the member still belongs to the cluster.</summary>
    public bool IsInCluster => State != MemberState.Left;

    /// <summary>
    /// Returns whether this member record is newer than another record of the same member: it has a higher incarnation, or the same
    /// incarnation and a higher version. True if <paramref name="other"/> is null.
    /// </summary>
    public bool Supersedes(MemberRecord? other) =>
        other is null || Incarnation > other.Incarnation || (Incarnation == other.Incarnation && Version > other.Version);

    /// <summary>
    /// Returns a copy of this member record with the next version. After modifying the copy, the caller must call
    /// <see cref="WithFingerprint"/> to put a hash of the new content into the version's low bits.
    /// </summary>
    public MemberRecord WithNextVersion() => this with { Version = (ChangeCounter + 1) << FingerprintBits };

    /// <summary>
    /// Returns a copy of this member record for the next step of a ring change: it has the next version, and
    /// <see cref="RingChangeStepCount"/> is one higher.
    /// </summary>
    public MemberRecord WithNextRingChangeStep() => WithNextVersion() with { RingChangeStepCount = RingChangeStepCount + 1 };

    /// <summary>
    /// Returns a copy for a member that has restarted with an empty disk. The copy has the first version of the next
    /// <see cref="DiskGeneration"/>, which is higher than every version that the member used with its lost disk.
    /// </summary>
    public MemberRecord WithNextDiskGeneration() =>
        this with { Version = (DiskGeneration + 1) << (FingerprintBits + UpdateCounterBitCount) };

    /// <summary>
    /// Returns a copy of this member record in which the low bits of the version hold a hash of the record's content (the fingerprint).
    /// Returns the record unchanged if those bits are not zero: it then already has a fingerprint, or an earlier release wrote it and used
    /// those bits as a counter.
    /// </summary>
    public MemberRecord WithFingerprint()
    {
        if ((Version & FingerprintMask) != 0)
        {
            return this;
        }

        // Leave out the changes, so that two nodes that take the same step of a removal at different times write the same version.
        var content = MemberRecordCodec.Encode(this with { Changes = [] });
        var fingerprint = BinaryPrimitives.ReadUInt64LittleEndian(MD5.HashData(content)) & FingerprintMask;
        return this with { Version = Version | Math.Max(1, fingerprint) };
    }
}
