using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The response to <see cref="ReadReplica"/>.</summary>
/// <param name="Versions">The node's record; empty if it has none.</param>
internal sealed record ReplicaRead(DottedVersionVectorSet Versions) : PeerResponse
{
    /// <summary>Whether the node may hold an accepted but uncommitted proposal for the key, which the record does not show.</summary>
    public bool HasPendingProposal { get; init; }
}

/// <summary>The response to a <see cref="ReadReplica"/> whose record exceeds <see cref="PeerRequest.MaxRecordSizeBytes"/>.</summary>
/// <param name="SizeBytes">The total size of the record's values.</param>
internal sealed record RecordTooLarge(int SizeBytes) : PeerResponse;

/// <summary>Acknowledges a <see cref="MergeReplica"/> or <see cref="StoreHint"/>: the record is durable.</summary>
internal sealed record ReplicaMerged : PeerResponse
{
    /// <summary>The only instance, because the response has no fields.</summary>
    public static readonly ReplicaMerged Instance = new();
}

/// <summary>An acceptor's response to an <see cref="IAcceptorRequest"/>.</summary>
/// <param name="IsGranted">Whether the acceptor granted the request and persisted the result.</param>
/// <param name="Promised">The highest ballot that the node has promised.</param>
internal sealed record AcceptorResponse(bool IsGranted, Ballot Promised) : PeerResponse
{
    /// <summary>
    /// The acceptor's record. Set in the response to a prepare, and when an accept is rejected because the proposer missed a write.
    /// </summary>
    public DottedVersionVectorSet Versions { get; init; } = DottedVersionVectorSet.Empty;

    /// <summary>The acceptor's Paxos state. Set only in the response to a prepare.</summary>
    public Register Register { get; init; } = Register.Empty;

    /// <summary>
    /// Whether the acceptor's copy of the partition is complete, that is, contains everything that its earlier owners accepted. Only then
    /// may it count towards a majority that must reveal earlier proposals.
    /// </summary>
    public bool HasCompletePartitionCopy { get; init; }

    /// <summary>The receipts that the acceptor has for <see cref="PrepareRequest.RequestIds"/>.</summary>
    public ImmutableArray<Receipt> Receipts { get; init; } = [];

    /// <summary>
    /// Whether the acceptor stores any receipt (outcome of an idempotent write) for the key. Set only if the request asked for receipts.
    /// </summary>
    public bool HasReceipts { get; init; }

    /// <summary>Whether the acceptor's reads and lists reveal the proposal that it has accepted, also after a restart.</summary>
    public bool TracksPendingProposals { get; init; }

    /// <summary>See <see cref="Vote.LastPeerVote"/>. Set only in the response to a read of a key with an uncommitted proposal.</summary>
    public PeerVote LastPeerVote { get; init; }
}

/// <summary>The response to <see cref="PullReceipts"/>.</summary>
/// <param name="Receipts">The receipts in order, each with the ring position of its key.</param>
/// <param name="IsLastPage">Whether this is the partition's last page.</param>
internal sealed record ReceiptsPulled(ImmutableArray<KeyValuePair<ulong, Receipt>> Receipts, bool IsLastPage) : PeerResponse;

/// <summary>The response to <see cref="CountHints"/>.</summary>
/// <param name="Count">The number of hints, for all owners together.</param>
internal sealed record HintsCounted(long Count) : PeerResponse
{
    /// <summary>The number of the node's lost records that no operator has acknowledged.</summary>
    public long LostRecords { get; init; }

    /// <inheritdoc cref="Diagnostics.TransactionStatistics.MultiKeyWrites"/>
    public long Transactions { get; init; }
}

/// <summary>The response to <see cref="ReadProblems"/>.</summary>
/// <param name="Problems">The list, as the host has encoded it.</param>
internal sealed record ProblemsRead(ReadOnlyMemory<byte> Problems) : PeerResponse;

/// <summary>The response to <see cref="CoordinateOperation"/>.</summary>
internal sealed record OperationCoordinated(AttemptResult Result) : PeerResponse;

/// <summary>The response to <see cref="RequestBundle"/>.</summary>
/// <param name="Responses">The responses, in the order of the requests, without the omitted ones.</param>
/// <param name="OmittedIndexes">
/// The zero-based indexes of the requests whose responses were omitted, because they were late or too large. The sender may repeat them.
/// </param>
internal sealed record ResponseBundle(ImmutableArray<PeerResponse> Responses, ImmutableArray<int> OmittedIndexes) : PeerResponse
{
    /// <summary>Combines the responses to a bundle's requests, and omits those that exceed a size limit. One is always included.</summary>
    /// <param name="responses">Null for a response that is late.</param>
    internal static ResponseBundle Of(ReadOnlySpan<PeerResponse?> responses, long maxSizeBytes)
    {
        var included = new PeerResponse[responses.Length];
        ImmutableArray<int> omitted = [];
        var totalBytes = 0L;
        for (var i = 0; i < responses.Length; i++)
        {
            var sizeBytes = SizeBytesOf(responses[i]);
            if (responses[i] is { } response && (totalBytes == 0 || sizeBytes == 0 || totalBytes + sizeBytes <= maxSizeBytes))
            {
                included[i - omitted.Length] = response;
                totalBytes += sizeBytes;
            }
            else
            {
                omitted = omitted.Add(i);
            }
        }

        Array.Resize(ref included, included.Length - omitted.Length);
        return new(ImmutableCollectionsMarshal.AsImmutableArray(included), omitted);
    }

    /// <summary>Returns the size of the values in a response.</summary>
    internal static long SizeBytesOf(PeerResponse? response) => response switch
    {
        ReplicaRead { Versions: var versions } => versions.ValuesSizeBytes,
        AcceptorResponse vote => vote.Versions.ValuesSizeBytes + (vote.Register.Accepted?.SizeBytes ?? 0),
        OperationCoordinated { Result: OperationResult result } => result.Versions.ValuesSizeBytes,
        _ => 0,
    };

    /// <summary>
    /// Returns the response to each request of a message, or null if it was omitted. If the whole message has failed, so has each request.
    /// </summary>
    internal static IReadOnlyList<PeerResponse?> Split(PeerResponse response, int requestCount)
    {
        if (response is ResponseBundle { OmittedIndexes.IsEmpty: true } complete && complete.Responses.Length == requestCount)
        {
            return ImmutableCollectionsMarshal.AsArray(complete.Responses)!;
        }

        var responses = new PeerResponse?[requestCount];
        if (response is not ResponseBundle bundle)
        {
            Array.Fill(responses, response);
            return responses;
        }

        var next = 0;
        for (var i = 0; i < requestCount && next < bundle.Responses.Length; i++)
        {
            if (!bundle.OmittedIndexes.Contains(i))
            {
                responses[i] = bundle.Responses[next];
                next++;
            }
        }

        return responses;
    }
}

/// <summary>The response to a heartbeat (<see cref="Ping"/>).</summary>
/// <param name="Clock">
/// A reading of the responder's clock. Peers base the timestamps of their later messages on it, so that the responder can tell how old
/// those messages are.
/// </param>
/// <param name="Status">The responder's progress in ring changes.</param>
internal sealed record Pong(ClockEcho Clock, MemberStatus Status) : PeerResponse
{
    internal const int CurrentReleaseNumber = 5;

    /// <summary>The responder's wall-clock time, in milliseconds since 1970.</summary>
    public long WallClockUnixMs { get; init; }

    /// <summary>The responder's <see cref="Scheduling.StartOrderClock.ReportedMs"/>.</summary>
    public long StartOrderTimeMs { get; init; }

    /// <summary>The responding node's own assessment of its health.</summary>
    public NodeHealth Health { get; init; } = NodeHealth.NotReady;

    /// <summary>Null while the responder's host is starting or stopping.</summary>
    public NodeBulletin? Bulletin { get; init; }

    /// <summary>Echoes <see cref="Ping.PaddingSizeBytes"/>.</summary>
    public int PaddingSizeBytes { get; init; }

    /// <summary>The responder's release: 4 for 0.8.0, and one more for each later release.</summary>
    public int ReleaseNumber { get; init; }

    /// <summary>Whether the responder runs this release or a later one. Its member record shows that only once it has started.</summary>
    public bool IsUpgraded => ReleaseNumber >= CurrentReleaseNumber;

    /// <summary>Whether the responder is configured to hold the upgrade. Its record cannot show that while its disk is full.</summary>
    public bool HoldsUpgrade { get; init; }

    /// <summary>The ballot number that the responder treats as promised for every key without a register.</summary>
    public ulong HighestDroppedBallotNumber { get; init; }

    /// <summary>What the responder remembers of the requester's disk.</summary>
    public RememberedWatermarks Remembered { get; init; } = RememberedWatermarks.None;

    /// <summary>The generation in the dots that the responder issues; 0 while it is starting.</summary>
    public ulong StorageGeneration { get; init; }

    /// <summary>Whether the responder may hold writes that anti-entropy cannot copy: hints or corrupt records.</summary>
    public bool HasUnsettledWrites { get; init; }

    /// <summary>The <see cref="DiskVersion.HistoryId"/> that belongs to the reported watermark.</summary>
    public ulong DiskHistoryId { get; init; }

    /// <summary>Whether the responder has yet to rule out, or to handle, a rollback of its own disk.</summary>
    public bool MayBeRolledBack { get; init; }

    /// <summary>Whether the responder exchanges no records with the requester, because either may have been restored.</summary>
    public bool BlocksRequesterRecords { get; init; }

    /// <summary>The responder's watermark that the requester must receive before the responder can reap; 0 if it is not waiting.</summary>
    public ulong UrgentWatermark { get; init; }

    /// <summary>The responder's <see cref="Core.Filtering.IndexCatalog.Digest"/>.</summary>
    public ulong IndexDigest { get; init; }
}

/// <summary>The response to <see cref="FindCluster"/> from a node that has not joined a cluster either.</summary>
/// <param name="Self">The responder.</param>
/// <param name="Others">Other nodes without a cluster that the responder knows of.</param>
/// <param name="Reason">Why the requester must not create the cluster now; null if it may, or did not propose to.</param>
internal sealed record ClusterNotFound(UnjoinedNode Self, ImmutableArray<UnjoinedNode> Others, string? Reason) : PeerResponse;

/// <summary>
/// The response to <see cref="SyncMembers"/>. A member also responds to <see cref="FindCluster"/> with it, including all member records.
/// </summary>
/// <param name="ClusterId">The responder's cluster ID.</param>
/// <param name="Records">The member records of which the responder has a newer version.</param>
/// <param name="Wanted">The IDs of the members of whose records the requester has a newer version.</param>
internal sealed record MembersSynced(string ClusterId, ImmutableArray<MemberRecord> Records, ImmutableArray<string> Wanted) : PeerResponse;

/// <summary>The response to <see cref="PrepareChange"/>, <see cref="WithdrawChange"/> and <see cref="BeginRebalance"/>.</summary>
/// <param name="Reason">Why the node rejects the request; null if it agrees.</param>
internal sealed record ChangePrepared(string? Reason) : PeerResponse;

/// <summary>The response to <see cref="PullRecords"/>.</summary>
/// <param name="Records">The records, in the order of their keys.</param>
/// <param name="IsLastPage">Whether this is the partition's last page.</param>
internal sealed record RecordsPulled(ImmutableArray<KeyValuePair<Key, DottedVersionVectorSet>> Records, bool IsLastPage) : PeerResponse
{
    /// <summary>
    /// Whether records may be missing, because the responder skipped corrupt ones, or has itself copied the partition from too few previous
    /// owners.
    /// </summary>
    public bool MayLackRecords { get; init; }

    /// <summary>The Paxos registers in this page's key range. The last page includes all remaining registers.</summary>
    public ImmutableArray<KeyValuePair<Key, Register>> Registers { get; init; } = [];

    /// <summary>
    /// An upper bound of the Paxos ballot numbers that the responder had promised for keys whose Paxos state it has since deleted.
    /// </summary>
    public ulong HighestDroppedBallotNumber { get; init; }

    /// <summary>Whether the partition has receipts, which the requester must pull next. Set on the last page only.</summary>
    public bool HasReceipts { get; init; }
}

/// <summary>The response to <see cref="ListKeys"/>.</summary>
/// <param name="ScannedUpTo">
/// If the scan stopped before the limit and before the end of the partitions, the key up to which the list is complete. Otherwise null.
/// </param>
internal sealed record KeysListed(ImmutableArray<ListedKey> Keys, Key? ScannedUpTo = null) : PeerResponse
{
    /// <summary>
    /// The keys of the range whose state only a read can tell: those with an uncommitted proposal, and those whose record is
    /// too corrupt for a filter.
    /// </summary>
    public ImmutableArray<ListedKey> PendingKeys { get; init; } = [];

    /// <summary>Whether an index has served the filter.</summary>
    public bool IsIndexed { get; init; }

    /// <summary>Returns the key up to which the page is complete; null if it reaches the end of the range.</summary>
    public Key? LastCoveredKey(ListKeys request) => ScannedUpTo ?? (Keys.Length >= request.Limit ? Keys[^1].Key : null);
}

/// <summary>The response to <see cref="ReadChanges"/>: entries of the responder's change log.</summary>
/// <param name="FeedId">An ID that changes whenever the responder restarts. Entry numbers are comparable only within one such ID.</param>
/// <param name="LastScannedEntry">The sequence number of the last log entry that was scanned, whether or not it matched the prefix.</param>
/// <param name="Changes">The matching entries, as consecutive <see cref="PackedChange"/> values.</param>
internal sealed record ChangesRead(ulong FeedId, long LastScannedEntry, ReadOnlyMemory<byte> Changes) : PeerResponse
{
    /// <summary>Whether some of the requested entries are no longer in the change log.</summary>
    public bool WasLogTruncated { get; init; }

    /// <summary>Whether the change log already has more entries than this response contains.</summary>
    public bool HasMore { get; init; }

    /// <summary>The responder's uptime, in milliseconds.</summary>
    public long UptimeMs { get; init; }
}

/// <summary>The response to <see cref="CompareRoots"/>.</summary>
/// <param name="Different">The partitions whose Merkle trees differ, with the responder's leaves. The list may be truncated.</param>
/// <param name="NotReady">The partitions whose trees the responder is still building.</param>
internal sealed record RootsCompared(ImmutableArray<PartitionLeaves> Different, ImmutableArray<int> NotReady) : PeerResponse;

/// <summary>The response to <see cref="CompareKeys"/>.</summary>
/// <param name="Different">The keys whose records differ or exist on one side only, in order. The list may be truncated.</param>
/// <param name="ComparedUpTo">If the list is truncated, the key up to which it is complete. Otherwise null.</param>
internal sealed record KeysCompared(ImmutableArray<Key> Different, Key? ComparedUpTo = null) : PeerResponse
{
    /// <summary>Returns those of the requested keys for which this response shows that both nodes store the same record.</summary>
    /// <param name="requested">The keys of <see cref="CompareKeys.Digests"/>.</param>
    public IReadOnlySet<Key> SelectKeysInSync(IEnumerable<Key> requested)
    {
        var same = requested.Where(key => ComparedUpTo is null || key <= ComparedUpTo).ToHashSet();
        same.ExceptWith(Different);
        return same;
    }
}

/// <summary>The response to <see cref="ConfirmTombstones"/>.</summary>
/// <param name="Verdicts">One for each tombstone, in their order.</param>
internal sealed record TombstonesConfirmed(ImmutableArray<TombstoneVerdict> Verdicts) : PeerResponse
{
    /// <summary>
    /// An upper bound of the Paxos ballot numbers that the responder has promised for the keys of the requested tombstones; 0 if it has
    /// promised none.
    /// </summary>
    public ulong PromisedBallotUpperBound { get; init; }
}

/// <summary>Acknowledges <see cref="ReapTombstones"/>: the removal is durable.</summary>
public sealed record TombstonesReaped : PeerResponse
{
    /// <summary>The only instance, because the response has no fields.</summary>
    public static readonly TombstonesReaped Instance = new();
}

/// <summary>A member's vote on reaping a tombstone. The numbers are sent between nodes and must not change.</summary>
internal enum TombstoneVerdict
{
    /// <summary>The member is a replica and stores exactly this tombstone, or it is not a replica and stores nothing for the key.</summary>
    Confirmed = 1,

    /// <summary>The member stores a different record. Anti-entropy must synchronize the replicas first.</summary>
    Differs = 2,

    /// <summary>
    /// The member has a hint for the key, or an accepted but uncommitted Paxos proposal. That write must be delivered or resolved first.
    /// </summary>
    HintPending = 3,

    /// <summary>The member has changed the key recently, is waiting for anti-entropy, or has a busy or full store.</summary>
    Busy = 4,
}
