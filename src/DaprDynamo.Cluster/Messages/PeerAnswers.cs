using System.Collections.Immutable;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>Answers <see cref="ReadReplica"/>.</summary>
/// <param name="Versions">What the node holds; empty when it knows nothing of the key.</param>
public sealed record ReplicaRead(DottedVersionVectorSet Versions) : PeerAnswer;

/// <summary>Answers <see cref="MergeReplica"/> and <see cref="StoreHint"/>: the record is on disk.</summary>
public sealed record ReplicaMerged : PeerAnswer
{
    /// <summary>The answer; it says nothing besides.</summary>
    public static readonly ReplicaMerged Instance = new();
}

/// <summary>Answers <see cref="PrepareRequest"/>, <see cref="AcceptRequest"/> and <see cref="CommitRequest"/>.</summary>
/// <param name="IsGranted">Whether the node has done what it was asked for, and has it on disk.</param>
/// <param name="Promised">The highest ballot that the node has promised.</param>
public sealed record RegisterAnswer(bool IsGranted, Ballot Promised) : PeerAnswer
{
    /// <summary>What the node holds of the key. Told to who asks for the register, and to a proposer that did not know all of it.</summary>
    public DottedVersionVectorSet Versions { get; init; } = DottedVersionVectorSet.Empty;

    /// <summary>What the node has promised and accepted. Told only to who asks for it.</summary>
    public Register Register { get; init; } = Register.Empty;

    /// <summary>
    /// Whether the node may count in a majority that speaks for the past: its copy of the partition holds all that one of its owners had ever agreed on.
    /// </summary>
    public bool IsComplete { get; init; }

    /// <summary>The stored receipts of <see cref="PrepareRequest.RequestIds"/>.</summary>
    public ImmutableArray<Receipt> Receipts { get; init; } = [];

    /// <summary>Whether the node stores any receipt of the key. Set only if the request asked for some.</summary>
    public bool HasReceipts { get; init; }
}

/// <summary>The response to <see cref="PullReceipts"/>.</summary>
/// <param name="Receipts">The receipts in order, each with the ring position of its key.</param>
/// <param name="IsLast">Whether this is the partition's last page.</param>
public sealed record ReceiptsPulled(ImmutableArray<KeyValuePair<ulong, Receipt>> Receipts, bool IsLast) : PeerAnswer;

/// <summary>Answers <see cref="CoordinateOperation"/>.</summary>
/// <param name="Result">What came of it.</param>
public sealed record OperationCoordinated(OperationResult Result) : PeerAnswer;

/// <summary>Answers <see cref="RequestBundle"/>.</summary>
/// <param name="Answers">The answers, in the order of the requests.</param>
/// <param name="LeftOut">The places of the requests, from 0, that are not answered here and may be sent again: they take long, or their answers are large.</param>
public sealed record AnswerBundle(ImmutableArray<PeerAnswer> Answers, ImmutableArray<int> LeftOut) : PeerAnswer;

/// <summary>Answers <see cref="Ping"/>.</summary>
/// <param name="Clock">The answering node's clock, for the records it will be sent.</param>
/// <param name="Status">How far the answering node is.</param>
public sealed record Pong(ClockEcho Clock, MemberStatus Status) : PeerAnswer
{
    /// <summary>What time of day it is for the answering node, in milliseconds since 1970; 0 from earlier releases.</summary>
    public long UtcMs { get; init; }

    /// <summary>The responding node's own assessment of its health; null from releases before 0.3.0.</summary>
    public NodeHealth? Health { get; init; }
}

/// <summary>How far a node is, as it says with every heartbeat.</summary>
/// <param name="ViewDigest">Two nodes with the same member records have the same.</param>
/// <param name="SettledEpoch">No request of the node goes by an older view of the ring.</param>
/// <param name="CopiedEpoch">The node has copied all it gains by the change of this epoch; 0 for none.</param>
/// <param name="KeptEpoch">The ring that the node would know after a crash: its disk may have been full since.</param>
/// <param name="Transfer">What it copies at present.</param>
public sealed record MemberStatus(ulong ViewDigest, ulong SettledEpoch, ulong CopiedEpoch, ulong KeptEpoch, TransferProgress Transfer)
{
    /// <summary>Counted up on the node's disk while its records change: a copy of the disk that is older has a lower one. 0 from earlier releases.</summary>
    public ulong DiskMark { get; init; }

    /// <summary>The highest <see cref="DiskMark"/> that the answering node has heard from the one that asks; 0 for none.</summary>
    public ulong HeardDiskMark { get; init; }

    /// <summary>Of how many partitions the node's copy may lack writes that a majority of their earlier owners held. 0 from earlier releases.</summary>
    public int IncompletePartitions { get; init; }

    /// <summary>Whose data would complete them.</summary>
    public ImmutableArray<string> AwaitedOwners { get; init; } = [];
}

/// <summary>How far a node has come in copying the partitions it takes over.</summary>
/// <param name="PartitionsDone">Partitions copied.</param>
/// <param name="PartitionsTotal">Partitions to copy, those included; 0 when there is nothing to copy.</param>
/// <param name="SizeBytesDone">Bytes of records copied.</param>
/// <param name="BytesPerSecond">How fast it goes.</param>
public sealed record TransferProgress(int PartitionsDone, int PartitionsTotal, long SizeBytesDone, double BytesPerSecond)
{
    /// <summary>Nothing to copy.</summary>
    public static readonly TransferProgress None = new(0, 0, 0, 0);

    /// <summary>What there is to copy in sum, judged by what the copied partitions held; null before the first.</summary>
    public long? SizeBytesTotal => PartitionsDone == 0 ? null : SizeBytesDone / PartitionsDone * PartitionsTotal;

    /// <summary>How long the rest will take at this speed; null while that cannot be told.</summary>
    public double? SecondsLeft => SizeBytesTotal is { } total && BytesPerSecond > 0 ? Math.Max(0, total - SizeBytesDone) / BytesPerSecond : null;
}

/// <summary>Answers <see cref="FindCluster"/> when the answering node looks for a cluster itself.</summary>
/// <param name="Self">The answering node.</param>
/// <param name="Others">Others without a cluster that it has met.</param>
/// <param name="Reason">Why the asking node is not to form the cluster now, in a sentence; null when it may, or did not ask for that.</param>
public sealed record ClusterNotFound(UnjoinedNode Self, ImmutableArray<UnjoinedNode> Others, string? Reason) : PeerAnswer;

/// <summary>Answers <see cref="SyncMembers"/>, and <see cref="FindCluster"/> with all that the answering node knows.</summary>
/// <param name="Formation">The answering node's cluster.</param>
/// <param name="Records">The records in which the answering node is ahead.</param>
/// <param name="Wanted">The members of whom the sender knows more.</param>
public sealed record MembersSynced(string Formation, ImmutableArray<MemberRecord> Records, ImmutableArray<string> Wanted) : PeerAnswer;

/// <summary>Answers <see cref="PrepareChange"/>, <see cref="WithdrawChange"/> and <see cref="BeginRebalance"/>.</summary>
/// <param name="Reason">Why not, in a sentence; null when the node agrees.</param>
public sealed record ChangePrepared(string? Reason) : PeerAnswer;

/// <summary>Answers <see cref="PullRecords"/>.</summary>
/// <param name="Records">The records, in the order of their keys.</param>
/// <param name="IsLast">Whether the partition ends with them.</param>
public sealed record RecordsPulled(ImmutableArray<KeyValuePair<Key, DottedVersionVectorSet>> Records, bool IsLast) : PeerAnswer
{
    /// <summary>Whether records may be missing: damaged ones were left out, or the node's own copy of the partition is incomplete.</summary>
    public bool HasDamaged { get; init; }

    /// <summary>What the node has promised and accepted for keys after the page before, up to the last of the records; of the last page, for all that are left.</summary>
    public ImmutableArray<KeyValuePair<Key, Register>> Registers { get; init; } = [];

    /// <summary>No ballot has a higher number that the node had promised for keys whose register it has dropped.</summary>
    public ulong DroppedUpTo { get; init; }

    /// <summary>Whether the partition has receipts, which the receiver must pull next. Set on the last page only.</summary>
    public bool HasReceipts { get; init; }
}

/// <summary>Answers <see cref="ListKeys"/>.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="LookedUpTo">The key up to which they are all, when the node ended neither at the limit nor at the end of the partitions; else null.</param>
public sealed record KeysListed(ImmutableArray<ListedKey> Keys, Key? LookedUpTo = null) : PeerAnswer;

/// <summary>Answers <see cref="ReadChanges"/>.</summary>
/// <param name="Feed">Tells the lives of the answering node apart: it remembers changes only since its start.</param>
/// <param name="UpTo">The number of the last change that was looked at.</param>
/// <param name="Changes">The changes, one <see cref="PackedChange"/> after the other.</param>
public sealed record ChangesRead(ulong Feed, long UpTo, ReadOnlyMemory<byte> Changes) : PeerAnswer
{
    /// <summary>Whether the node has forgotten some of the changes asked for.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Whether there are more.</summary>
    public bool HasMore { get; init; }

    /// <summary>For how long the node has run, in milliseconds.</summary>
    public long AgeMs { get; init; }
}

/// <summary>Answers <see cref="CompareRoots"/>.</summary>
/// <param name="Different">The partitions whose trees differ, with the answering node's leaves; as many as fit, the rest another time.</param>
/// <param name="NotReady">The partitions whose trees the answering node is still building.</param>
public sealed record RootsCompared(ImmutableArray<PartitionLeaves> Different, ImmutableArray<int> NotReady) : PeerAnswer;

/// <summary>Answers <see cref="CompareKeys"/>.</summary>
/// <param name="Different">The keys that only one of the two holds, or that they hold differently, in their order; as many as fit.</param>
/// <param name="ComparedUpTo">The key up to which they are all, when not all fit; else null.</param>
public sealed record KeysCompared(ImmutableArray<Key> Different, Key? ComparedUpTo = null) : PeerAnswer
{
    /// <summary>Earlier releases stop at so many keys without a word, and leave out those that only the sender holds.</summary>
    private const int SilentLimit = 512;

    /// <summary>Those of the keys asked about that the answering node has said to hold just as the sender does.</summary>
    /// <param name="asked">The keys of <see cref="CompareKeys.Digests"/>.</param>
    public IReadOnlySet<Key> SameAmong(IEnumerable<Key> asked)
    {
        if (ComparedUpTo is null && Different.Length >= SilentLimit)
        {
            return ImmutableHashSet<Key>.Empty;
        }

        var same = asked.Where(key => ComparedUpTo is null || key <= ComparedUpTo).ToHashSet();
        same.ExceptWith(Different);
        return same;
    }
}

/// <summary>Answers <see cref="ConfirmTombstones"/>.</summary>
/// <param name="Verdicts">One for each tombstone, in their order.</param>
public sealed record TombstonesConfirmed(ImmutableArray<TombstoneVerdict> Verdicts) : PeerAnswer
{
    /// <summary>No ballot has a higher number that the answering node has promised for these keys. 0 where it has promised nothing.</summary>
    public ulong ClosedUpTo { get; init; }
}

/// <summary>Answers <see cref="ReapTombstones"/>: what is to go is gone from the disk.</summary>
public sealed record TombstonesReaped : PeerAnswer
{
    /// <summary>The answer; it says nothing besides.</summary>
    public static readonly TombstonesReaped Instance = new();
}

/// <summary>No answer, or a refusal.</summary>
/// <param name="Kind">Which.</param>
/// <param name="Detail">A sentence for the log.</param>
public sealed record PeerFailure(PeerFailureKind Kind, string Detail) : PeerAnswer
{
    /// <summary>Whether the record asked for is damaged on the peer's disk, so that what it held is lost there. False from earlier releases.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>Whether the corrupt part is the key's register rather than its record. False from releases before 0.3.0.</summary>
    public bool IsRegisterCorrupt { get; init; }

    /// <summary>Whether what answered in the peer's place is certainly no node, so that none is to be waited for there. Not sent between nodes.</summary>
    public bool IsFromNoNode { get; init; }

    /// <summary>Whether the log has been told already. Not sent between nodes.</summary>
    public bool IsTold { get; init; }

    /// <summary>Whether the request never left this node, so that its failure says nothing of the peer. Not sent between nodes.</summary>
    public bool WasNeverSent { get; init; }

    /// <summary>
    /// Whether the peer certainly did nothing, so that the same may be asked of another. <see cref="PeerFailureKind.Stale"/>
    /// says no such thing: a first copy of the message may have been carried out before the peer started anew.
    /// </summary>
    public bool CertainlyNotApplied =>
        Kind is PeerFailureKind.Unreachable or PeerFailureKind.Overloaded or PeerFailureKind.Refused;
}

/// <summary>Why there is no answer. Numbers are sent between nodes: only ever add to them.</summary>
public enum PeerFailureKind
{
    /// <summary>The request never reached the peer.</summary>
    Unreachable = 1,

    /// <summary>The request may have reached the peer; no answer came in time, or it was lost.</summary>
    NoAnswer = 2,

    /// <summary>The peer, or the line to it, has more to do than it allows itself.</summary>
    Overloaded = 3,

    /// <summary>The peer's disk is full.</summary>
    StoreFull = 4,

    /// <summary>The peer does not accept this node: another cluster, another ring size, a wrong token.</summary>
    Refused = 5,

    /// <summary>The peer failed for a reason of its own.</summary>
    Failed = 6,

    /// <summary>What was sent is too old: see <see cref="ClockEcho"/>.</summary>
    Stale = 7,

    /// <summary>The sender uses a view of the ring that is too old, or is no member any more.</summary>
    StaleView = 8,

    /// <summary>The peer is still copying what it should hold.</summary>
    NotCopied = 9,
}

/// <summary>What a member says of a tombstone that is to be reaped. Numbers are sent between nodes: only ever add to them.</summary>
public enum TombstoneVerdict
{
    /// <summary>A replica holds exactly this; or no replica, it holds nothing of the key.</summary>
    Confirmed = 1,

    /// <summary>A replica holds something else. Anti-entropy brings the replicas together first.</summary>
    Differs = 2,

    /// <summary>The member keeps a hint for the key, which is to be handed over first.</summary>
    HintPending = 3,

    /// <summary>The member guards as many keys as it can at present.</summary>
    Busy = 4,
}
