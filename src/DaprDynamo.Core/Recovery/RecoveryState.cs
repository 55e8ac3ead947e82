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
/// The check may time out, so <see cref="RollbackDetection"/> can lead to Purging from any stage.
/// </summary>
public sealed record RecoveryState
{
    private RecoveryState(RollbackDetection rollback, TransferTask transfer)
    {
        Rollback = rollback;
        Transfer = transfer;
    }

    /// <summary>The first stage whose work remains. A pending rollback precedes even the check.</summary>
    public RecoveryStage Stage => this switch
    {
        { Rollback.IsPending: true } => RecoveryStage.Purging,
        { HasCompletedCheck: false } => RecoveryStage.Checking,
        { Transfer.IsRefill: true } => RecoveryStage.Refilling,
        { HasCaughtUp: false } => RecoveryStage.CatchingUp,
        _ => RecoveryStage.Current,
    };

    /// <summary>The evidence per peer.</summary>
    public RollbackDetection Rollback { get; init; }

    /// <inheritdoc cref="RollbackDetection.Watermarks"/>
    public DiskWatermarks Watermarks => Rollback.Watermarks;

    /// <summary>The evidence per partition.</summary>
    public TransferTask Transfer { get; init; }

    /// <summary>
    /// Whether the check has ended. Until then, background work must not touch the records. The node must not publish a new version of its
    /// member record either, because a peer's higher version reveals a rollback too.
    /// </summary>
    public bool HasCompletedCheck { get; private init; }

    /// <summary>Whether the node has received the writes that it missed during its latest outage.</summary>
    public bool HasCaughtUp { get; private init; }

    /// <summary>Whether the node may coordinate and forward the operations of clients.</summary>
    public bool MayServeClients => Stage is not (RecoveryStage.Checking or RecoveryStage.Purging);

    /// <summary>Whether the node has lost data, so that it promises none of its partitions to others, and deletes no leftovers.</summary>
    public bool HasLostData => Rollback.IsPending || Transfer.IsRefill;

    private bool IsRestoreDeclared { get; init; }

    /// <summary>Creates the state of a starting process. It is the restore point for each peer without an earlier one.</summary>
    /// <param name="self">The node's stored member record; null if it has none.</param>
    /// <param name="peerIds">The other members in the stored membership; null if the node has never belonged to a cluster.</param>
    public static RecoveryState Start(DiskWatermarks saved, TransferTask transfer, MemberRecord? self, ImmutableArray<string>? peerIds) =>
        new(RollbackDetection.Start(saved, self, peerIds), transfer)
        {
            HasCompletedCheck = peerIds is null or [] || self is not { IsInCluster: true },
        };

    /// <summary>Checks the invariants. Each holds after <see cref="Start"/>, whatever an earlier process or release has stored.</summary>
    /// <returns>A sentence that names the first broken invariant; null if all hold.</returns>
    public string? FindViolation()
    {
        var hasHandledRollback = Rollback.HasPurged || Rollback.HasBegunNewHistory;
        var hasBegunNoTransfer = Transfer.Number == 0;
        return hasHandledRollback && hasBegunNoTransfer
            ? "The node has handled a rollback without starting a refill, so it would vote without the writes that it has lost."
            : Rollback.FindViolation();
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
        !Rollback.IsPending && CopyOf(partition) == CopyState.Complete
        && (!isGained || Transfer.HasCopiedForRingChange(changing, partition));

    /// <summary>Returns how records may move between this node and a peer. This node's own requests need an open exchange.</summary>
    public RecordExchange ExchangeWith(string peerId) =>
        Rollback.IsPending ? RecordExchange.Closed : Watermarks.StandingOf(peerId).Exchange;

    /// <summary>Returns whether this node may execute a peer's request.</summary>
    public bool MayExecute(string peerId, RecordAccess access) => access switch
    {
        RecordAccess.Lookup => HasCompletedCheck && ExchangeWith(peerId) != RecordExchange.Closed,
        RecordAccess.Read => HasCompletedCheck && ExchangeWith(peerId) == RecordExchange.Open,
        _ => ExchangeWith(peerId) == RecordExchange.Open,
    };

    /// <summary>Returns whether a record that was read at a timestamp may be sent. It may not if a purge has ended since.</summary>
    public bool MaySendRecordReadAt(long timestamp) => timestamp >= Rollback.PurgedAt;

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

    /// <summary>Applies the operator's declaration that the directory was restored. Only a node with a check can need a purge.</summary>
    public RecoveryState WithDeclaredRestore() =>
        this with { IsRestoreDeclared = true, Rollback = Rollback with { IsDeclarationPending = !HasCompletedCheck } };

    /// <summary>Ends the check, because enough members have responded or the wait has timed out.</summary>
    public RecoveryState WithCompletedCheck() => this with { HasCompletedCheck = true };

    /// <summary>Begins or ends a catch-up.</summary>
    public RecoveryState WithCaughtUp(bool hasCaughtUp) => this with { HasCaughtUp = hasCaughtUp };
}
