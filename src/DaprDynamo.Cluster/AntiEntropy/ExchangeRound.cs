using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// Establishes that this node has received every write that its peers held for its partitions, which advances
/// <see cref="RememberedWatermarks.Received"/>:
/// <list type="number">
/// <item>Note the peers' watermarks at a time when none has a hint or a corrupt record, which anti-entropy would not copy.</item>
/// <item>Wait until anti-entropy has compared each shared partition with each peer.</item>
/// <item>Check that no peer has lost data in between. A restart counts, because the peer could have returned with an older disk.</item>
/// </list>
/// </summary>
internal sealed class ExchangeRound(
    NodeContext node, PeerStatusTable statuses, ClusterView startView, ImmutableArray<string> peerIds)
{
    private readonly ImmutableDictionary<string, Pong> _heartbeatsAtStart =
        peerIds.ToImmutableDictionary(nodeId => nodeId, nodeId => statuses.LatestOf(nodeId)!);
    private readonly long _startedAt = node.Time.GetTimestamp();
    private long? _comparedAt;

    internal ImmutableArray<string> UncomparedPeerIds { get; private set; } = peerIds;

    internal ulong RingEpoch => startView.RingEpoch;

    /// <summary>The versions of the peers' disks that the round receives, by node ID.</summary>
    internal ImmutableDictionary<string, DiskVersion> Versions => _heartbeatsAtStart.ToImmutableDictionary(
        static pair => pair.Key, static pair => new DiskVersion(pair.Value.DiskHistoryId, pair.Value.Status.DiskWatermark));

    /// <returns>The round; null if the peers have nothing new, or if writes may be in transit as hints or in a ring change.</returns>
    internal static ExchangeRound? TryStart(NodeContext node, PeerStatusTable statuses, ClusterView view)
    {
        var peerIds = view.MemberIds.Remove(node.SelfId);
        var hasNews = false;
        foreach (var nodeId in peerIds)
        {
            if (statuses.LatestOf(nodeId) is not { HasUnsettledWrites: false, Health: not { HasHintsForSender: true } } pong)
            {
                return null;
            }

            var remembered = node.Recovery.State.Watermarks.RememberedOf(nodeId);
            hasNews |= pong.Status.DiskWatermark > remembered.LatestReceived || view.RingEpoch != remembered.LatestRingEpoch;
        }

        return hasNews && !view.Ring.IsChanging ? new(node, statuses, view, peerIds) : null;
    }

    internal ExchangeRoundState Advance(ClusterView view, ComparedPartitions comparisons)
    {
        if (view.RingEpoch != startView.RingEpoch || !view.MemberIds.SequenceEqual(startView.MemberIds)
            || _heartbeatsAtStart.Any(MayHaveLostData))
        {
            return ExchangeRoundState.Void;
        }

        UncomparedPeerIds = UncomparedPeerIds.RemoveAll(nodeId =>
            comparisons.AreComparedSince(nodeId, startView.PartitionsSharedBy(node.SelfId, nodeId), _startedAt));
        if (!UncomparedPeerIds.IsEmpty)
        {
            return ExchangeRoundState.InProgress;
        }

        _comparedAt ??= node.Time.GetTimestamp();

        // The peers compare the round's epoch with their own, so it must stand for the same ring there.
        var isConfirmed = _heartbeatsAtStart.All(start => statuses.HasRespondedSince(start.Key, _comparedAt.Value)
            && startView.IsRingOf(statuses[start.Key]) && !statuses.LatestOf(start.Key)!.HasUnsettledWrites && !MayHaveLostData(start));
        return isConfirmed ? ExchangeRoundState.Complete : ExchangeRoundState.InProgress;
    }

    private bool MayHaveLostData(KeyValuePair<string, Pong> start)
    {
        var latest = statuses.LatestOf(start.Key)!;
        return latest.Clock.Session != start.Value.Clock.Session || latest.DiskHistoryId != start.Value.DiskHistoryId;
    }
}

internal enum ExchangeRoundState
{
    InProgress,
    Complete,

    /// <summary>The members have changed or one may have lost data, so the round proves nothing.</summary>
    Void,
}
