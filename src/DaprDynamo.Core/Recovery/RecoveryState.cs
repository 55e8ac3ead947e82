using System.Collections.Immutable;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Core.Recovery;

/// <summary>How far a node has come in making its data directory trustworthy.</summary>
public enum RecoveryStage
{
    /// <summary>The node has restarted, and is asking the members whether its data directory was rolled back.</summary>
    Checking,

    /// <summary>The directory was rolled back. The node is erasing the values whose tombstones have been reaped since.</summary>
    Purging,

    /// <summary>The node has lost writes and votes, and is copying all its partitions again.</summary>
    Refilling,

    /// <summary>The node is fetching the writes that it missed while it was down, or while its disk was faulty.</summary>
    CatchingUp,

    /// <summary>The node has all that its live peers hold for it.</summary>
    Current,
}

/// <summary>What a node's copy of one partition may lack.</summary>
public enum CopyState
{
    /// <summary>It awaits its refill. The node neither reads, lists, compares nor sends it.</summary>
    Lost,

    /// <summary>It was copied from too few replicas, and may lack chosen writes. The node serves it, but does not vote.</summary>
    Incomplete,

    /// <summary>It holds every write that the node has acknowledged or voted for.</summary>
    Complete,
}

/// <summary>In which directions records may move between a node and one peer.</summary>
public enum RecordExchange
{
    /// <summary>In neither, because this node may hold values that have been deleted.</summary>
    Closed,

    /// <summary>The peer may still hold values that this node has purged. It may only look up records, which its own purge needs.</summary>
    LookupsOnly,

    /// <summary>In both.</summary>
    Open,
}

/// <summary>What a request does with the records of the node that executes it.</summary>
public enum RecordAccess
{
    /// <summary>It reads one record.</summary>
    Lookup,

    /// <summary>It reads in any other way: a listing, a comparison, a transfer or a vote.</summary>
    Read,

    /// <summary>It only stores a record.</summary>
    Write,
}

/// <summary>
/// The state machine that decides whether a node's data can be trusted, and so whether the node may serve, vote, send, receive and be
/// ready. The model <c>recovery.pml</c> checks its rules.
/// <code>
/// restart -> Checking --------------> CatchingUp -> Current     (a disk fault leads back to CatchingUp)
///               |                         |
///            Purging -> Refilling --------+                     (an empty disk starts at Refilling)
/// </code>
/// A directory is rolled back by restoring a backup or a volume snapshot. The operator declares that, or a peer reveals it: a peer that
/// remembers a higher watermark (see <see cref="SavedWatermarks"/>) than the one with which the node started is a witness.
/// <para>
/// The check may time out, so a witness leads to Purging from any stage. The comparison is made with each peer separately, whenever that
/// peer first responds. Until then, the node exchanges no records with the peer, and reports only the old watermark to it. Neither time,
/// writes nor further restarts can therefore hide a rollback from a member that the directory knows. One that joined after the copy is a
/// witness for as long as any of those is. Peers cannot reveal a rollback of less than a heartbeat interval; read repair and anti-entropy
/// then restore the missing writes.
/// </para>
/// </summary>
public sealed record RecoveryState
{
    private const long Never = long.MinValue;

    private RecoveryState(SavedWatermarks watermarks, TransferTask transfer)
    {
        Watermarks = watermarks;
        DurableWatermarks = watermarks;
        Transfer = transfer;
        ThisStart = new(new(watermarks.HistoryId, watermarks.Own), []);
    }

    /// <summary>The first stage whose work remains. A pending rollback precedes even the check.</summary>
    public RecoveryStage Stage => this switch
    {
        { IsRollbackPending: true } => RecoveryStage.Purging,
        { HasCompletedCheck: false } => RecoveryStage.Checking,
        { Transfer.IsRefill: true } => RecoveryStage.Refilling,
        { HasCaughtUp: false } => RecoveryStage.CatchingUp,
        _ => RecoveryStage.Current,
    };

    /// <summary>The watermarks, including changes that are not durable yet.</summary>
    public SavedWatermarks Watermarks { get; private init; }

    /// <summary>The watermarks on the disk. Only these may be reported.</summary>
    public SavedWatermarks DurableWatermarks { get; init; }

    /// <summary>The evidence per partition.</summary>
    public TransferTask Transfer { get; init; }

    /// <summary>The witnesses of a rollback that has not been handled yet, by node ID.</summary>
    public ImmutableDictionary<string, RollbackWitness> Witnesses { get; private init; } = [];

    /// <summary>The start of this process.</summary>
    public RestorePoint ThisStart { get; private init; }

    /// <summary>
    /// Whether the check has ended. Until then, background work must not touch the records. The node must not publish a new version of its
    /// member record either, because a peer's higher version reveals a rollback too.
    /// </summary>
    public bool HasCompletedCheck { get; private init; }

    /// <summary>Whether the node has received the writes that it missed during its latest outage.</summary>
    public bool HasCaughtUp { get; private init; }

    /// <summary>Whether this process has purged restored values.</summary>
    public bool HasPurged => PurgedAt != Never;

    /// <summary>Whether the node may coordinate and forward the operations of clients.</summary>
    public bool MayServeClients => Stage is not (RecoveryStage.Checking or RecoveryStage.Purging);

    /// <summary>Whether the node has lost data, so that it promises none of its partitions to others, and deletes no leftovers.</summary>
    public bool HasLostData => IsRollbackPending || Transfer.IsRefill;

    private bool IsRollbackPending => IsDeclaredRestorePending || !Witnesses.IsEmpty;

    /// <summary>The restore point for members that the directory does not know. Later writes must not hide a rollback from them.</summary>
    private RestorePoint EarliestStartInDoubt => Watermarks.Unconfirmed.Values.MinBy(static point => point.Version.Watermark) ?? ThisStart;

    private bool IsDeclaredRestorePending { get; init; }

    private bool IsRestoreDeclared { get; init; }

    private bool NeedsNewHistory { get; init; } = true;

    private long PurgedAt { get; init; } = Never;

    /// <summary>The members that the node has heard of; null if it had no cluster at its start, and so no data to doubt.</summary>
    private ImmutableHashSet<string>? KnownIds { get; init; }

    /// <summary>Unconfirmed peers whose own heartbeat showed no rollback. They need not wait for this node's link to them.</summary>
    private ImmutableHashSet<string> AdmittedIds { get; init; } = [];

    /// <summary>Creates the state of a starting process. It is the restore point for each peer without an earlier one.</summary>
    /// <param name="self">The node's stored member record; null if it has none.</param>
    /// <param name="peerIds">The other members in the stored membership; null if the node has never belonged to a cluster.</param>
    public static RecoveryState Start(SavedWatermarks saved, TransferTask transfer, MemberRecord? self, ImmutableArray<string>? peerIds)
    {
        ArgumentNullException.ThrowIfNull(saved);
        var own = saved.OwnWatermark(self);
        var unconfirmed = (peerIds ?? []).ToImmutableSortedDictionary(
            nodeId => nodeId,
            nodeId => saved.Unconfirmed.GetValueOrDefault(nodeId) ?? new(new(saved.HistoryId, own), []),
            StringComparer.Ordinal);
        return new(saved with { IsShutDown = false, Own = own, Unconfirmed = unconfirmed }, transfer)
        {
            HasCompletedCheck = unconfirmed.IsEmpty || self is not { IsInCluster: true },
            KnownIds = peerIds?.ToImmutableHashSet(StringComparer.Ordinal),
        };
    }

    /// <summary>Returns the state of the local copy of a partition.</summary>
    public CopyState CopyOf(int partition) => Transfer switch
    {
        { IsRefill: true } when !Transfer.CopiedPartitions.Contains(partition) => CopyState.Lost,
        _ when Transfer.IncompleteCopies.ContainsKey(partition) => CopyState.Incomplete,
        _ => CopyState.Complete,
    };

    /// <summary>Returns whether the local copy of a partition may be read, listed, compared and sent.</summary>
    public bool MayRead(int partition) => CopyOf(partition) != CopyState.Lost;

    /// <summary>Returns whether a replica holds every write that a majority has chosen, so that its votes count in Paxos.</summary>
    /// <param name="isGained">Whether the node gains the partition in the ring change that is in progress.</param>
    /// <param name="changing">The members that have a ring change in progress.</param>
    public bool MayVote(int partition, bool isGained, ImmutableArray<MemberRecord> changing) =>
        !IsRollbackPending && CopyOf(partition) == CopyState.Complete
        && (!isGained || Transfer.HasCopiedForRingChange(changing, partition));

    /// <summary>Returns how records may move between this node and a peer. This node's own requests need an open exchange.</summary>
    public RecordExchange ExchangeWith(string peerId) => Watermarks switch
    {
        _ when IsRollbackPending => RecordExchange.Closed,
        { Unconfirmed: var unconfirmed } when unconfirmed.ContainsKey(peerId) && !AdmittedIds.Contains(peerId) => RecordExchange.Closed,
        { PossiblyStaleIds: var stale } when stale.Contains(peerId) => RecordExchange.LookupsOnly,
        _ => RecordExchange.Open,
    };

    /// <summary>Returns whether this node may execute a peer's request.</summary>
    public bool MayExecute(string peerId, RecordAccess access) => access switch
    {
        RecordAccess.Lookup => HasCompletedCheck && ExchangeWith(peerId) != RecordExchange.Closed,
        RecordAccess.Read => HasCompletedCheck && ExchangeWith(peerId) == RecordExchange.Open,
        _ => ExchangeWith(peerId) == RecordExchange.Open,
    };

    /// <summary>Returns whether a record that was read at a timestamp may be sent. It may not if a purge has ended since.</summary>
    public bool MaySendRecordReadAt(long timestamp) => timestamp >= PurgedAt;

    /// <summary>Returns whether a rollback is pending, or a member that may still respond has yet to rule one out.</summary>
    public bool MayBeRolledBack(Func<string, bool> mayRespond) =>
        IsRollbackPending || (!Watermarks.Unconfirmed.IsEmpty && Watermarks.Unconfirmed.Keys.Any(mayRespond));

    /// <summary>
    /// Returns whether a node that catches up must wait for a live peer. Some waits are limited. Otherwise a restart of the whole cluster
    /// would leave every node unready for the minutes that it takes to compare large stores, and so would one node without an index.
    /// </summary>
    /// <param name="isOverdue">Whether the limit has passed.</param>
    public static bool MustAwait(CatchUpEvidence peer, bool isOverdue) =>
        (peer.MayHaveHints || !peer.IsCompared) && !(isOverdue && (peer.WasAlsoCatchingUp || peer.IsIndexing));

    /// <summary>
    /// Returns whether incomplete copies keep the node unready. They do not vote, so linearizable operations could fail although all nodes
    /// are ready. A node that catches up therefore waits for its own copies, and for those of peers that became ready while it was down.
    /// Only a declared restore also waits for members that are down, because its procedure ends when the node is ready.
    /// </summary>
    /// <param name="isOverdue">Whether the limit of the wait for peers has passed. A peer may never complete its copies.</param>
    public bool MustAwaitCompleteCopies(CompletionEvidence copies, bool isOverdue)
    {
        var isIncomplete = Transfer.IsRefill || copies.HasIncompleteCopy;
        var awaitsPeer = copies.HasIncompletePeer && !isOverdue;
        return !HasCaughtUp && ((isIncomplete && IsRestoreDeclared) || ((isIncomplete || awaitsPeer) && copies.CanComplete));
    }

    /// <summary>Returns the version of this node's disk for a heartbeat response. An unconfirmed peer gets the old one.</summary>
    public DiskVersion VersionToReport(string peerId, MemberRecord? self)
    {
        var point = DurableWatermarks.Unconfirmed.GetValueOrDefault(peerId) ?? Watermarks.Unconfirmed.GetValueOrDefault(peerId);
        var current = new DiskVersion(DurableWatermarks.HistoryId, DurableWatermarks.OwnWatermark(self));
        return point?.Version ?? (IsUnknownMember(peerId) ? EarliestStartInDoubt.Version : current);
    }

    /// <summary>Applies the operator's declaration that the directory was restored. Only a node with a check can need a purge.</summary>
    public RecoveryState WithDeclaredRestore() => this with { IsRestoreDeclared = true, IsDeclaredRestorePending = !HasCompletedCheck };

    /// <summary>Ends the check, because enough members have responded or the wait has timed out.</summary>
    public RecoveryState WithCompletedCheck() => this with { HasCompletedCheck = true };

    /// <summary>Begins or ends a catch-up.</summary>
    public RecoveryState WithCaughtUp(bool hasCaughtUp) => this with { HasCaughtUp = hasCaughtUp };

    /// <summary>
    /// Learns of members. One that has joined since the directory was last used may be a witness, so it must confirm like the others. One
    /// that has yet to join holds no data, and must not be kept waiting.
    /// </summary>
    public RecoveryState WithMembers(IEnumerable<MemberRecord> peers)
    {
        var learned = peers.Where(peer => peer.IsInCluster && IsUnknownMember(peer.NodeId)).ToList();
        var points = learned.Where(static peer => peer.State != MemberState.New)
            .Select(peer => KeyValuePair.Create(peer.NodeId, EarliestStartInDoubt));
        return learned.Count == 0 ? this : this with
        {
            KnownIds = KnownIds!.Union(learned.Select(static peer => peer.NodeId)),
            Watermarks = Watermarks with { Unconfirmed = Watermarks.Unconfirmed.SetItems(points) },
        };
    }

    /// <summary>Applies a peer's heartbeat request, which says what the peer remembers of this node's disk.</summary>
    public RecoveryState WithHeartbeatFrom(string peerId, ulong rememberedWatermark) =>
        rememberedWatermark <= Watermarks.Unconfirmed.GetValueOrDefault(peerId)?.Version.Watermark
            ? this with { AdmittedIds = AdmittedIds.Add(peerId) }
            : this;

    /// <summary>Applies a peer's heartbeat response, which makes the peer a witness or confirms this node's directory.</summary>
    public RecoveryState WithResponseFrom(string peerId, RollbackEvidence evidence, MemberRecord? self)
    {
        var watermarks = Watermarks.WithReportOf(peerId, evidence);
        var point = watermarks.Unconfirmed.GetValueOrDefault(peerId);
        var own = point?.Version.Watermark ?? watermarks.OwnWatermark(self);
        if (self is { IsInCluster: true, IsRemoved: false } && evidence.Remembered.Latest > own)
        {
            var witness = new RollbackWitness(evidence.Remembered, point ?? ThisStart);
            return this with { Watermarks = watermarks, Witnesses = Witnesses.SetItem(peerId, witness) };
        }

        var confirmed = this with
        {
            Watermarks = watermarks with { Unconfirmed = watermarks.Unconfirmed.Remove(peerId) },
            Witnesses = Witnesses.Remove(peerId),
        };
        return confirmed.WithGenerationInUse(evidence.StorageGeneration);
    }

    /// <summary>Protects the values that are written under a storage generation from the purge after a late detection.</summary>
    public RecoveryState WithGenerationInUse(ulong generation)
    {
        var (start, watermarks) = (ThisStart.WithGeneration(generation), Watermarks.WithGeneration(generation));
        var isKnown = ReferenceEquals(start, ThisStart) && ReferenceEquals(watermarks, Watermarks);
        return isKnown ? this : this with { ThisStart = start, Watermarks = watermarks };
    }

    /// <summary>Records a purge in which a witness could prove deletes. No other peer can then show the need for one.</summary>
    /// <param name="endedAt">The timestamp at which the purge ended.</param>
    /// <param name="possiblyStaleIds">The peers that may still hold the purged values.</param>
    public RecoveryState WithPurge(long endedAt, IEnumerable<string> possiblyStaleIds) => this with
    {
        PurgedAt = endedAt,
        NeedsNewHistory = true,
        Watermarks = Watermarks with { PossiblyStaleIds = Watermarks.PossiblyStaleIds.Union(possiblyStaleIds) },
    };

    /// <summary>Ends <see cref="RecoveryStage.Purging"/>, and raises the watermark above what the witnesses remember.</summary>
    /// <param name="handled">The witnesses whose reports were taken into account.</param>
    /// <param name="historyId">A random number that no earlier process has used.</param>
    public RecoveryState WithResolvedRollback(ImmutableDictionary<string, RollbackWitness> handled, ulong historyId)
    {
        ArgumentNullException.ThrowIfNull(handled);
        var highest = handled.Values.Select(static witness => witness.Remembered.Latest).Append(Watermarks.Own).Max();

        // A second process with this node's ID causes reports without end, which must not use up the histories.
        var watermarks = NeedsNewHistory
            ? Watermarks with { Own = DiskVersion.FirstAfterRestore(highest), HistoryId = historyId }
            : Watermarks with { Own = highest + 1 };
        var unconfirmed = HasPurged ? watermarks.Unconfirmed.Clear() : watermarks.Unconfirmed.RemoveRange(handled.Keys);
        return this with
        {
            Watermarks = watermarks with { Unconfirmed = unconfirmed },
            Witnesses = Witnesses.RemoveRange(handled.Keys),
            IsDeclaredRestorePending = false,
            NeedsNewHistory = false,
        };
    }

    /// <summary>Records that a peer has given this node all that it held, for each peer with a version.</summary>
    public RecoveryState WithReceived(ImmutableDictionary<string, DiskVersion> versions, ulong ringEpoch) => this with
    {
        Watermarks = Watermarks with
        {
            Peers = Watermarks.Peers.SetItems(Watermarks.Peers.Select(peer =>
                KeyValuePair.Create(peer.Key, peer.Value.WithReceived(versions.GetValueOrDefault(peer.Key), ringEpoch)))),
        },
    };

    /// <summary>Begins a new history, so that an older copy of the disk can bring a lost record back.</summary>
    public RecoveryState WithLostRecord() => this with { Watermarks = Watermarks with { HistoryId = Watermarks.HistoryId + 1 } };

    /// <summary>Increments this node's watermark, because its data has changed.</summary>
    public RecoveryState WithNextWatermark(MemberRecord? self) =>
        this with { Watermarks = Watermarks with { Own = Watermarks.OwnWatermark(self) + 1 } };

    /// <summary>Sets <see cref="SavedWatermarks.IsShutDown"/>.</summary>
    public RecoveryState WithShutDown(bool isShutDown) => this with { Watermarks = Watermarks with { IsShutDown = isShutDown } };

    private bool IsUnknownMember(string peerId) => !HasPurged && KnownIds?.Contains(peerId) == false;
}
