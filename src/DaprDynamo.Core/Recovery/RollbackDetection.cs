using System.Collections.Immutable;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Core.Recovery;

/// <summary>
/// Detects that the data directory was rolled back, by restoring a backup or a volume snapshot. The operator declares that, or a peer
/// reveals it: a peer that remembers a higher watermark (see <see cref="DiskWatermarks"/>) than the one with which the node started is a
/// witness.
/// <para>
/// The comparison is made with each peer separately, whenever that peer first responds. Until then, the node exchanges no records with the
/// peer, and reports only the old watermark to it. Neither time, writes nor further restarts can therefore hide a rollback from a member
/// that the directory knows. One that joined after the copy is a witness for as long as any of those is. Peers cannot reveal a rollback of
/// less than a heartbeat interval; read repair and anti-entropy then restore the missing writes.
/// </para>
/// </summary>
public sealed record RollbackDetection
{
    private const long Never = long.MinValue;

    private RollbackDetection(DiskWatermarks watermarks, RestorePoint start)
    {
        Watermarks = watermarks;
        DurableWatermarks = watermarks;
        ThisStart = start;
    }

    /// <summary>The watermarks and each peer's standing, including changes that are not durable yet.</summary>
    public DiskWatermarks Watermarks { get; internal init; }

    /// <summary>The watermarks as last written to the disk. Only these may be reported.</summary>
    public DiskWatermarks DurableWatermarks { get; init; }

    /// <summary>The start of this process.</summary>
    public RestorePoint ThisStart { get; private init; }

    /// <summary>Whether a rollback has been declared or witnessed, but not handled yet.</summary>
    public bool IsPending => IsDeclarationPending || Watermarks.HasWitness;

    /// <summary>Whether this process has purged restored values.</summary>
    public bool HasPurged => PurgedAt != Never;

    /// <summary>Whether this node or a peer may have completed a restore. False while a rollback of this node is pending.</summary>
    public bool KnowsOfCompletedRestore => !IsPending && Watermarks.MayFollowRestore;

    public bool HasUnsavedChanges => !Watermarks.IsUnchangedSince(DurableWatermarks);

    internal long PurgedAt { get; private init; } = Never;

    internal bool IsDeclarationPending { get; init; }

    /// <summary>Whether this process has resolved a rollback, and has not purged since.</summary>
    internal bool HasBegunNewHistory { get; private init; }

    /// <summary>Whether the node belonged to a cluster at its start. Otherwise it has no data to doubt.</summary>
    private bool HadCluster { get; init; }

    /// <summary>The restore point for members that the directory does not know. Later writes must not hide a rollback from them.</summary>
    private RestorePoint EarliestStartInDoubt =>
        Watermarks.List(static peer => peer.StartInDoubt).Select(static pair => pair.Value).MinBy(static point => point.Version.Watermark)
        ?? ThisStart;

    /// <summary>Returns the witnesses of a rollback that has not been handled yet, by node ID.</summary>
    public ImmutableDictionary<string, RollbackWitness> ListWitnesses() =>
        Watermarks.List(static peer => peer.Witness).ToImmutableDictionary();

    /// <summary>Returns whether a rollback is pending, or a member that may still respond has yet to rule one out.</summary>
    public bool MayBeRolledBack(Func<string, bool> mayRespond) =>
        IsPending || (Watermarks.HasStartInDoubt && Watermarks.List(static peer => peer.StartInDoubt).Exists(pair => mayRespond(pair.Key)));

    /// <summary>Returns the version of this node's disk for a heartbeat response. An unconfirmed peer gets the old one.</summary>
    public DiskVersion VersionToReport(string peerId, MemberRecord? self)
    {
        var point = DurableWatermarks.StandingOf(peerId).StartInDoubt ?? Watermarks.StandingOf(peerId).StartInDoubt;
        var current = new DiskVersion(DurableWatermarks.HistoryId, DurableWatermarks.OwnWatermark(self));
        return point?.Version ?? (IsUnknownMember(peerId) ? EarliestStartInDoubt.Version : current);
    }

    /// <summary>
    /// Learns of members. One that has joined since the directory was last used may be a witness, so it must confirm like the others. One
    /// that has yet to join holds no data, and must not be kept waiting.
    /// </summary>
    public RollbackDetection WithMembers(IEnumerable<MemberRecord> members)
    {
        var next = this;
        foreach (var member in members.Where(member => member.IsInCluster && IsUnknownMember(member.NodeId)))
        {
            var point = member.State == MemberState.New ? null : EarliestStartInDoubt;
            next = next.WithPeer(member.NodeId, Watermarks.StandingOf(member.NodeId) with { IsKnownMember = true, StartInDoubt = point });
        }

        return next;
    }

    /// <summary>Applies a peer's heartbeat request, which says what the peer remembers of this node's disk.</summary>
    public RollbackDetection WithHeartbeatFrom(string peerId, ulong rememberedWatermark)
    {
        var peer = Watermarks.StandingOf(peerId);
        return rememberedWatermark <= peer.StartInDoubt?.Version.Watermark ? WithPeer(peerId, peer with { IsAdmitted = true }) : this;
    }

    /// <summary>Applies a peer's heartbeat response, which makes the peer a witness or confirms this node's directory.</summary>
    public RollbackDetection WithResponseFrom(string peerId, RollbackEvidence evidence, MemberRecord? self)
    {
        var peer = Watermarks.StandingOf(peerId).WithReport(evidence);
        var own = peer.StartInDoubt?.Version.Watermark ?? Watermarks.OwnWatermark(self);
        var isWitness = self is { IsInCluster: true, IsRemoved: false } && evidence.Remembered.Latest > own;
        return isWitness
            ? WithPeer(peerId, peer with { Witness = new(evidence.Remembered, peer.StartInDoubt ?? ThisStart) })
            : WithPeer(peerId, peer with { StartInDoubt = null, Witness = null }).WithGenerationInUse(evidence.StorageGeneration);
    }

    /// <summary>Protects the values that are written under a storage generation from the purge after a late detection.</summary>
    public RollbackDetection WithGenerationInUse(ulong generation)
    {
        var start = ThisStart.WithGeneration(generation);
        var watermarks = Watermarks.HasStartInDoubt
            ? Watermarks.WithAllPeers((_, peer) => peer with { StartInDoubt = peer.StartInDoubt?.WithGeneration(generation) })
            : Watermarks;
        return this with { ThisStart = start, Watermarks = watermarks };
    }

    /// <summary>Records a purge in which a witness could prove deletes. No other peer can then show the need for one.</summary>
    /// <param name="endedAt">The timestamp at which the purge ended.</param>
    /// <param name="possiblyStaleIds">The peers that may still hold the purged values.</param>
    public RollbackDetection WithPurge(long endedAt, IEnumerable<string> possiblyStaleIds) => this with
    {
        PurgedAt = endedAt,
        HasBegunNewHistory = false,
        Watermarks = Watermarks.WithPeers(possiblyStaleIds, static (_, peer) => peer with { IsPossiblyStale = true }),
    };

    /// <summary>Ends <see cref="RecoveryStage.Purging"/>, and raises the watermark above what the witnesses remember.</summary>
    /// <param name="handled">The witnesses whose reports were taken into account.</param>
    /// <param name="historyId">A random number that no earlier process has used.</param>
    public RollbackDetection WithResolvedRollback(ImmutableDictionary<string, RollbackWitness> handled, ulong historyId)
    {
        var highest = handled.Values.Select(static witness => witness.Remembered.Latest).Append(Watermarks.Own).Max();

        // Begin at most one new history. A second process with this node's ID causes endless reports, which would use up the histories.
        var raised = HasBegunNewHistory
            ? Watermarks with { Own = highest + 1 }
            : Watermarks with { Own = DiskVersion.FirstAfterRestore(highest), HistoryId = historyId };
        var resolved = raised.WithPeers(handled.Keys, static (_, peer) => peer with { StartInDoubt = null, Witness = null });
        return this with
        {
            Watermarks = HasPurged ? resolved.WithAllPeers(static (_, peer) => peer with { StartInDoubt = null }) : resolved,
            IsDeclarationPending = false,
            HasBegunNewHistory = true,
        };
    }

    /// <summary>Records that a peer has given this node all that it held, for each peer with a version.</summary>
    public RollbackDetection WithReceived(ImmutableDictionary<string, DiskVersion> versions, ulong ringEpoch) => this with
    {
        Watermarks = Watermarks.WithAllPeers(
            (peerId, peer) => peer with { Remembered = peer.Remembered?.WithReceived(versions.GetValueOrDefault(peerId), ringEpoch) }),
    };

    /// <summary>Begins a new history, so that an older copy of the disk can bring a lost record back.</summary>
    public RollbackDetection WithLostRecord() => this with { Watermarks = Watermarks with { HistoryId = Watermarks.HistoryId + 1 } };

    /// <summary>Increments this node's watermark, because its data has changed.</summary>
    public RollbackDetection WithNextWatermark(MemberRecord? self) =>
        this with { Watermarks = Watermarks with { Own = Watermarks.OwnWatermark(self) + 1 } };

    /// <summary>Sets <see cref="DiskWatermarks.IsShutDown"/>.</summary>
    public RollbackDetection WithShutDown(bool isShutDown) => this with { Watermarks = Watermarks with { IsShutDown = isShutDown } };

    /// <inheritdoc cref="RecoveryState.Start"/>
    internal static RollbackDetection Start(DiskWatermarks saved, MemberRecord? self, ImmutableArray<string>? peerIds)
    {
        var own = saved.OwnWatermark(self);
        var start = new RestorePoint(new(saved.HistoryId, own), []);
        var watermarks = (saved with { IsShutDown = false, Own = own })
            .WithAllPeers(static (_, peer) => new(peer.Remembered, StartInDoubt: null, peer.IsPossiblyStale))
            .WithPeers(
                peerIds ?? [],
                (peerId, peer) => peer with { IsKnownMember = true, StartInDoubt = saved.StandingOf(peerId).StartInDoubt ?? start });
        return new(watermarks, start) { HadCluster = peerIds is not null };
    }

    /// <inheritdoc cref="RecoveryState.FindViolation"/>
    internal string? FindViolation()
    {
        if (Watermarks.Own < DurableWatermarks.Own || DurableWatermarks.Own < ThisStart.Version.Watermark)
        {
            return "The node's watermark has fallen, which its peers would take for a rollback.";
        }

        if (HasBegunNewHistory && DiskVersion.AreContinuous(Watermarks.Own, ThisStart.Version.Watermark))
        {
            return "A rollback was resolved, but the watermark continues the history of the restored copy.";
        }

        foreach (var (peerId, peer) in Watermarks.Peers)
        {
            if (FindViolation(peerId, peer, DurableWatermarks.StandingOf(peerId)) is { } violation)
            {
                return violation;
            }
        }

        return null;
    }

    private string? FindViolation(string peerId, PeerStanding peer, PeerStanding durable) => peer switch
    {
        _ when peer.LatestWatermark < durable.LatestWatermark =>
            $"The watermark that the node remembers of {peerId} has fallen, which would hide a rollback of that peer.",
        { Witness: { } witness } when witness.Remembered.Latest <= witness.Point.Version.Watermark =>
            $"{peerId} counts as a witness, but remembers no later watermark than the one with which the node started.",
        { StartInDoubt: null } => null,
        { IsKnownMember: false } => $"The node awaits a confirmation from {peerId}, which is not a known member.",
        _ when HasPurged && HasBegunNewHistory => $"The node has finished its purge, but still awaits a confirmation from {peerId}.",
        { StartInDoubt: var point } when durable.StartInDoubt is { } saved && saved.Version != point.Version =>
            $"The start that {peerId} must confirm has moved, which could hide a rollback.",
        { StartInDoubt: var point } when !ThisStart.LaterGenerations.All(point.MayPrecede) =>
            $"The start that {peerId} must confirm lacks a storage generation that is in use, so a purge could erase new values.",
        _ => null,
    };

    private RollbackDetection WithPeer(string peerId, PeerStanding peer) => this with { Watermarks = Watermarks.WithPeer(peerId, peer) };

    private bool IsUnknownMember(string peerId) => HadCluster && !HasPurged && !Watermarks.StandingOf(peerId).IsKnownMember;
}
