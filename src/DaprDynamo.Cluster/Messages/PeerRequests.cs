using System.Collections.Immutable;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>A request that expires. The receiver rejects it if its content is too old; see <see cref="ClockEcho"/>.</summary>
public closed record ExpiringRequest : PeerRequest
{
    private protected ExpiringRequest(RingRequirement ring, bool readsStoredData = false)
        : base(RequestPriority.Client, ring, readsStoredData)
    {
    }

    /// <summary>
    /// A reading of the receiver's clock, which the sender obtained before it read the data in this request. The receiver compares it with
    /// its current clock to get an upper bound on the age of that data.
    /// </summary>
    public abstract ClockEcho ReceiverClockReading { get; init; }
}

/// <summary>Reads the receiver's record of a key. A fallback node includes its hints.</summary>
internal sealed record ReadReplica(Key Key) : PeerRequest(RequestPriority.Client, RingRequirement.AdjacentStep, readsStoredData: true)
{
    /// <summary>Whether a record that the receiver may have lost is reported as corrupt. Otherwise it looks like a deleted one.</summary>
    public bool FailsIfLost { get; init; }
}

/// <summary>Merges a record into the receiver's replica. The receiver responds once the result is durable.</summary>
/// <param name="Versions">The record.</param>
/// <param name="Cause">Why the record is sent. A busy node rejects background merges, but not client writes.</param>
/// <param name="ReceiverClockReading">A reading of the receiver's clock, by which the receiver detects a long-delayed message; see
/// <see cref="ClockEcho"/>.</param>
internal sealed record MergeReplica(Key Key, DottedVersionVectorSet Versions, MergeCause Cause, ClockEcho ReceiverClockReading)
    : ExpiringRequest(Cause == MergeCause.Write ? RingRequirement.AdjacentStep : RingRequirement.SameStep);

/// <summary>Stores a hint on a fallback node, which delivers it when the unreachable replica returns (Dynamo, section 4.6).</summary>
/// <param name="OwnerId">The replica that cannot be reached.</param>
/// <param name="Versions">The record.</param>
/// <param name="ReceiverClockReading">An earlier reading of the receiver's clock, from which the receiver bounds the record's age; see
/// <see cref="ClockEcho"/>.</param>
internal sealed record StoreHint(string OwnerId, Key Key, DottedVersionVectorSet Versions, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.AdjacentStep);

/// <summary>Forwards a client's operation to a replica of its key, which then coordinates it.</summary>
/// <param name="Id">Identifies the request, so that a duplicate is not executed again.</param>
/// <param name="ReceiverClockReading">An earlier reading of the receiver's clock, from which the receiver bounds the request's age; see
/// <see cref="ClockEcho"/>.</param>
public sealed record CoordinateOperation(KeyOperation Operation, OperationId Id, ClockEcho ReceiverClockReading)
    : ExpiringRequest(RingRequirement.None);

/// <summary>The unique ID of a forwarded operation.</summary>
/// <param name="Session">The random ID that the sender's process chose at startup.</param>
/// <param name="Number">A sequence number within that process.</param>
public readonly record struct OperationId(ulong Session, long Number);

/// <summary>A heartbeat.</summary>
public sealed record Ping() : PeerRequest(RequestPriority.Heartbeat, allowsNonMembers: true)
{
    /// <summary>A heartbeat without watermarks.</summary>
    public static readonly Ping Instance = new();

    /// <summary>What the sender remembers of the receiver's disk; null if the sender has not started as a member.</summary>
    internal RememberedWatermarks? Remembered { get; init; }

    /// <summary>The number of filler bytes, which test whether large messages pass. The response has as many.</summary>
    internal int PaddingSizeBytes { get; init; }

    /// <summary>The size of a message to or from the receiver that may be lost, so that the receiver tests it; 0 for none.</summary>
    internal int LostSizeBytes { get; init; }
}

/// <summary>Anti-entropy, step 1: compares the Merkle tree roots of some partitions with the receiver's.</summary>
internal sealed record CompareRoots(ImmutableArray<PartitionRoot> Roots) : PeerRequest(readsStoredData: true);

/// <summary>Anti-entropy, step 2: compares the records in some leaves of a partition's Merkle tree, within a key range.</summary>
/// <param name="Leaves">A bit mask that selects among the <see cref="HashTree.LeafCount"/> leaves.</param>
/// <param name="After">The exclusive start of the range; null for the start of the partition.</param>
/// <param name="UpTo">The inclusive end of the range; null for the end of the partition.</param>
/// <param name="Digests">The digests of the sender's records in these leaves and this range, ordered by key.</param>
internal sealed record CompareKeys(int Partition, ulong Leaves, Key? After, Key? UpTo, ImmutableArray<KeyDigest> Digests)
    : PeerRequest(readsStoredData: true);

/// <summary>
/// Reaping, phase 1: asks the receiver whether each tombstone may be purged (<see cref="TombstoneVerdict"/>). The receiver also starts to
/// reject all records that were read before the cutoff, so that the deleted values cannot return.
/// </summary>
internal sealed record ConfirmTombstones(ImmutableArray<Tombstone> Tombstones)
    : PeerRequest(ring: RingRequirement.SameStep, readsStoredData: true)
{
    /// <summary>The moment since which the keys must have been unchanged. Without it, the receiver reaps nothing.</summary>
    public ClockInterval? Cutoff { get; init; }
}

/// <summary>Locates a moment on the receiver's clock, without any assumption about the rates of clocks.</summary>
/// <param name="Earliest">A reading from before the moment.</param>
/// <param name="LatestMs">A reading of the same session from after the moment.</param>
internal sealed record ClockInterval(ClockEcho Earliest, long LatestMs);

/// <summary>
/// Reaping, phase 2: all members have agreed that the tombstones may be purged. The receiver removes each one unless its record has
/// changed.
/// </summary>
internal sealed record ReapTombstones(ImmutableArray<Tombstone> Tombstones) : PeerRequest(readsStoredData: true)
{
    /// <summary>
    /// An upper bound of the Paxos ballot numbers that any replica has promised for the tombstones' keys; 0 if none was promised. After
    /// deleting the keys' Paxos state, the receiver treats this number as promised.
    /// </summary>
    public ulong PromisedBallotUpperBound { get; init; }

    /// <inheritdoc cref="ConfirmTombstones.Cutoff"/>
    public ClockInterval? Cutoff { get; init; }
}

/// <summary>
/// Sent by a node without a cluster. A member responds with all member records. Another node without a cluster responds with whether the
/// sender may create one.
/// </summary>
/// <param name="Self">The sender.</param>
/// <param name="Others">Other nodes without a cluster that the sender knows of.</param>
internal sealed record FindCluster(UnjoinedNode Self, ImmutableArray<UnjoinedNode> Others) : PeerRequest(allowsNonMembers: true);

/// <summary>Gossip: exchanges the member records that differ between the sender and the receiver.</summary>
/// <param name="ClusterId">The sender's cluster ID.</param>
/// <param name="Versions">The version of each member record that the sender has.</param>
/// <param name="Records">Records the receiver asked for.</param>
internal sealed record SyncMembers(string ClusterId, ImmutableArray<MemberVersion> Versions, ImmutableArray<MemberRecord> Records)
    : PeerRequest(allowsNonMembers: true);

/// <summary>
/// Asks for consent to a ring change. The receiver agrees only if it computes the same resulting ring, and then rejects other ring changes
/// for a limited time.
/// </summary>
/// <param name="Proposed">The member record that starts the change.</param>
/// <param name="PredictedDigest">The <see cref="Placement.Digest"/> of the resulting ring.</param>
/// <param name="IsForced">Whether a member is removed even though it still responds.</param>
internal sealed record PrepareChange(MemberRecord Proposed, string PredictedDigest, bool IsForced) : PeerRequest;

/// <summary>
/// Tells the receiver that the ring change that the sender proposed with <see cref="PrepareChange"/> will not start, so that the receiver
/// can approve other ring changes again.
/// </summary>
internal sealed record WithdrawChange : PeerRequest
{
    /// <summary>A shared instance, because the request has no fields of its own.</summary>
    public static readonly WithdrawChange Instance = new();
}

/// <summary>
/// Asks the receiver to claim the tokens that, by its own calculation, balance the ring better. It holds only for the sender's ring, so
/// that a duplicate cannot start a further step.
/// </summary>
internal sealed record BeginRebalance() : PeerRequest(ring: RingRequirement.SameStep)
{
    /// <summary>A shared instance, because the request has no fields of its own.</summary>
    public static readonly BeginRebalance Instance = new();
}

/// <summary>Requests one page of the records of a partition that the sender is copying.</summary>
/// <param name="After">The last key of the previous page; null for the first page.</param>
internal sealed record PullRecords(int Partition, Key? After) : PeerRequest(ring: RingRequirement.SameStep, readsStoredData: true)
{
    /// <summary>
    /// Whether the receiver should skip corrupt records, and mark its response as incomplete. If false, a corrupt record fails
    /// the request.
    /// </summary>
    public bool SkipsCorrupt { get; init; }
}

/// <summary>Lists the receiver's keys that have a value in some partitions.</summary>
/// <param name="Range">The keys and their order.</param>
/// <param name="Limit">The maximum number of keys, from 1 to 500.</param>
internal sealed record ListKeys(ImmutableArray<int> Partitions, ScanRange Range, int Limit)
    : PeerRequest(ring: RingRequirement.AdjacentStep, readsStoredData: true)
{
    /// <summary>
    /// Selects the keys of which the receiver stores a matching value; null for all.
    /// </summary>
    public ValueFilter? Filter { get; init; }
}

/// <summary>Asks how many hints the receiver stores.</summary>
internal sealed record CountHints() : PeerRequest(readsStoredData: true);

/// <summary>Asks for the problems that the receiver sees.</summary>
internal sealed record ReadProblems() : PeerRequest();

/// <summary>Several requests in one message, each handled as if it had arrived alone.</summary>
/// <param name="Requests">The requests, none of them another bundle.</param>
internal sealed record RequestBundle(ImmutableArray<PeerRequest> Requests) : PeerRequest(RequestPriority.Client, allowsNonMembers: true);

/// <summary>A long poll for new entries in the receiver's change log.</summary>
/// <param name="FeedId">
/// The ID of the receiver's process run, from <see cref="ChangesRead.FeedId"/> of the previous response; 0 for none.
/// </param>
/// <param name="AfterEntryNumber">The number of the last entry that the sender has read, or <see cref="TailPositionOnly"/>.</param>
/// <param name="Prefix">The keys' prefix; null for all keys.</param>
/// <param name="WaitMs">How long to wait for a change, in milliseconds.</param>
internal sealed record ReadChanges(ulong FeedId, long AfterEntryNumber, Key? Prefix, int WaitMs) : PeerRequest(RequestPriority.Client)
{
    /// <summary>As the value of <see cref="AfterEntryNumber"/>, requests only the position of the log's tail, without entries.</summary>
    public const long TailPositionOnly = -1;
}

/// <summary>The version of a member record.</summary>
/// <param name="NodeId">The member.</param>
/// <param name="Incarnation">The member's incarnation, which takes precedence over the version.</param>
/// <param name="Version">The version within that incarnation.</param>
internal readonly record struct MemberVersion(string NodeId, ulong Incarnation, ulong Version);

/// <summary>Why a record is sent to a replica. The numbers are sent between nodes and must not change.</summary>
internal enum MergeCause
{
    /// <summary>A client's write.</summary>
    Write = 1,

    /// <summary>Read repair: a read found the replica stale.</summary>
    ReadRepair = 2,

    /// <summary>Hinted handoff: the record was held while the replica was unreachable.</summary>
    Handoff = 3,

    /// <summary>An anti-entropy exchange found the replica stale.</summary>
    Exchange = 4,

    /// <summary>
    /// The record was copied as part of a partition transfer. The receiving node fetches and merges such records itself, so this value
    /// never appears in a message.
    /// </summary>
    Transfer = 5,
}

/// <summary>The root of one partition's hash tree.</summary>
internal readonly record struct PartitionRoot(int Partition, ulong Root);

/// <summary>The leaves of one partition's hash tree.</summary>
/// <param name="Leaves">The leaves, <see cref="HashTree.LeafCount"/> of them.</param>
internal readonly record struct PartitionLeaves(int Partition, ImmutableArray<ulong> Leaves);

/// <summary>The digest of a node's record of one key.</summary>
/// <param name="Digest">See <see cref="RecordDigest"/>.</param>
public readonly record struct KeyDigest(Key Key, ulong Digest);

/// <summary>A key whose values are all deleted or expired.</summary>
/// <param name="Versions">The key's causal context and its expired siblings, without their values.</param>
public readonly record struct Tombstone(Key Key, DottedVersionVectorSet Versions);

/// <summary>
/// A reading of the receiver's clock that the sender obtained before it read the message's content. From it, the receiver computes an upper
/// bound of the content's age without trusting any wall clock, and rejects messages that were delayed for too long, for example in a queue
/// or a paused process. Without this bound, no tombstone could be reaped safely, because the deleted value might still be in transit.
/// </summary>
/// <param name="Session">A random ID that the receiver chose at startup, so that it rejects messages from before a restart.</param>
/// <param name="ClockMs">Milliseconds since the receiver started. Negative if the content was read before that.</param>
public readonly record struct ClockEcho(ulong Session, long ClockMs);
