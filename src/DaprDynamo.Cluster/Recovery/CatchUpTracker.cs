using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>
/// Does the work of <see cref="RecoveryStage.CatchingUp"/>. The node needs the hints that its live peers store for it, and whatever one
/// anti-entropy pass over each shared partition finds. Only the node's own outages start a catch-up, so a peer that fails never makes the
/// node unready.
/// </summary>
internal sealed class CatchUpTracker(NodeContext node, PeerStatusTable peers, ExchangeScheduler exchanges)
{
    private static readonly StepResult CheckingForMissedWrites = StepResult.Blocked("The node is checking for writes that it missed.");
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The limit in <see cref="RecoveryState.MustAwait"/>.</summary>
    private static readonly TimeSpan MaxCatchUpTimeAfterJointOutage = TimeSpan.FromSeconds(10);

    /// <summary>The limit in <see cref="RecoveryState.MustAwaitCompleteCopies"/>, counted from the end of the outage.</summary>
    private static readonly TimeSpan MaxWaitForPeerCopies = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ClusterTimeTimeout = TimeSpan.FromSeconds(10);

    private readonly TimeSpan _peerTimeout =
        TimeSpan.FromMilliseconds(node.Options.MembershipSyncTimeoutMs + node.Options.HeartbeatIntervalMs);
    private volatile StepResult _progress = CheckingForMissedWrites;
    private volatile int _handledDiskFaultCount;
    private long _outageEndedAt = node.Time.GetTimestamp();

    /// <summary>The node's state, including a disk fault that the loop has yet to notice.</summary>
    internal RecoveryState State => HasNewDiskFault ? node.Recovery.State.WithCaughtUp(false) : node.Recovery.State;

    /// <summary>The reason that the node has not caught up yet.</summary>
    internal string WaitReason => _progress.WaitReason ?? CheckingForMissedWrites.WaitReason!;

    internal bool IsWaitForPeerCopiesOverdue => node.Time.GetElapsedTime(Volatile.Read(ref _outageEndedAt)) >= MaxWaitForPeerCopies;

    private bool HasNewDiskFault => node.Disk.FaultCount != _handledDiskFaultCount;

    /// <summary>Runs the background loop that tracks whether the node has received the writes that it missed during an outage.</summary>
    /// <param name="isOtherwiseReady">Whether the node has joined, holds its partitions and reaches enough members.</param>
    internal async Task RunAsync(Func<bool> isOtherwiseReady, BackgroundLoop loop, CancellationToken stopping)
    {
        // Start the first attempt to catch up on missed writes. After a restart, every anti-entropy comparison since startup counts towards
        // it. A node that starts empty needs no comparison, because it copies every partition from the other replicas.
        var attempt = new Attempt(node.Time.GetTimestamp(), comparedSince: node.Members.IsRestart ? long.MinValue : null);
        while (true)
        {
            if (HasNewDiskFault || node.Disk.IsFaulty)
            {
                _progress = CheckingForMissedWrites;
                node.Recovery.Apply(static state => state.WithCaughtUp(false));
                _handledDiskFaultCount = node.Disk.FaultCount;
                var now = node.Time.GetTimestamp();
                Volatile.Write(ref _outageEndedAt, now);
                attempt = new Attempt(now, comparedSince: now);
            }
            else if (_progress.IsBlocked)
            {
                _progress = CheckCatchUpProgress(attempt, node.Members.Current, isOtherwiseReady());
                node.Recovery.Apply(state => state.WithCaughtUp(!_progress.IsBlocked));
            }

            loop.CompletePass();
            await loop.DelayAsync(_progress.IsBlocked ? PollInterval : IdleInterval, stopping);
        }
    }

    /// <summary>
    /// Checks whether the node has received all writes that it missed, and requests the anti-entropy exchanges that are still needed.
    /// </summary>
    /// <returns>Done if the node has caught up; otherwise what it is still waiting for.</returns>
    private StepResult CheckCatchUpProgress(Attempt attempt, ClusterView view, bool isOtherwiseReady)
    {
        var live = view.MemberIds.Where(nodeId => nodeId != node.SelfId && IsPeerHealthy(nodeId, attempt)).ToList();
        var responding = live.FindAll(nodeId => peers[nodeId] is not null);
        responding.ForEach(nodeId => attempt.WasAlsoCatchingUpByPeer.TryAdd(nodeId, peers.HealthOf(nodeId) is { IsCatchingUp: true }));
        if (!isOtherwiseReady)
        {
            attempt.WaitingForCatchUpSince = node.Time.GetTimestamp();
            return CheckingForMissedWrites;
        }

        attempt.PeersWithNoHintsForThisNode.UnionWith(
            responding.Where(nodeId => peers.HealthOf(nodeId) is not { HasHintsForSender: true }));
        var uncompared =
            live.FindAll(nodeId => attempt.EarliestValidAntiEntropyStart is { } since && HasUncomparedPartitions(view, nodeId, since));
        uncompared.ForEach(exchanges.ExpediteExchangeWith);

        var isOverdue = node.Time.GetElapsedTime(attempt.WaitingForCatchUpSince) >= MaxCatchUpTimeAfterJointOutage;
        var awaited = live.FindAll(nodeId => RecoveryState.MustAwait(EvidenceOf(nodeId, attempt, !uncompared.Contains(nodeId)), isOverdue));
        if (awaited.Count == 0)
        {
            return CheckClusterTime(attempt, view, live.Count);
        }

        if (exchanges.IsWaitingForIndex)
        {
            return StepResult.Blocked("The node is indexing its data to find the writes that it missed. Its log shows the progress.");
        }

        return node.Disk.State == DiskState.Full
            ? StepResult.Blocked("The node cannot copy the writes that it missed, because its disk is full.")
            : StepResult.Blocked($"The node is copying the writes that it missed from {string.Join(", ", awaited)}.");
    }

    private CatchUpEvidence EvidenceOf(string nodeId, Attempt attempt, bool isCompared) => new(
        MayHaveHints: !attempt.PeersWithNoHintsForThisNode.Contains(nodeId),
        isCompared,
        attempt.WasAlsoCatchingUpByPeer.GetValueOrDefault(nodeId),
        IsIndexing: exchanges.LatestReports.Any(report => report.PeerId == nodeId && report.IsPeerIndexing));

    /// <summary>
    /// Keeps the node unready until it knows the cluster time, which it needs to serve values with a TTL. The wait is bounded, and skipped
    /// without a live majority, because the node can serve all other values.
    /// </summary>
    private StepResult CheckClusterTime(Attempt attempt, ClusterView view, int livePeers)
    {
        var mayLearnTime = (livePeers + 1) * 2 > view.MemberIds.Length
            && node.Time.GetElapsedTime(attempt.WaitingForCatchUpSince) < ClusterTimeTimeout;
        return mayLearnTime && !node.ClusterTime.IsKnown
            ? StepResult.Blocked("The node is waiting for the other members to confirm the cluster time.")
            : StepResult.Done;
    }

    /// <summary>
    /// Returns whether this node should wait for a peer while it catches up on missed writes. It waits only for a peer that has responded
    /// recently, has a working disk and is in this cluster, because any other peer might never deliver its hints or complete an
    /// anti-entropy comparison.
    /// </summary>
    private bool IsPeerHealthy(string nodeId, Attempt attempt)
    {
        var timeSinceResponse = peers.TimeSinceResponse(nodeId) ?? node.Time.GetElapsedTime(attempt.StartedAt);
        return timeSinceResponse < _peerTimeout && peers.HealthOf(nodeId) is not { IsDiskFaulty: true } && !peers.HasRejectedSync(nodeId);
    }

    /// <summary>
    /// Returns whether this node shares a ring partition with the peer that anti-entropy has not compared since the given timestamp.
    /// Partitions that either node must still copy again after losing its disk are ignored, because they cannot be compared yet.
    /// </summary>
    private bool HasUncomparedPartitions(ClusterView view, string nodeId, long since) => peers.HealthOf(nodeId) is not { IsRefilling: true }
        && !exchanges.CompletedComparisons.AreComparedSince(
            nodeId, view.PartitionsSharedBy(node.SelfId, nodeId).Where(node.Recovery.State.MayRead), since);

    /// <summary>The progress of catching up on the writes that the node missed during one outage.</summary>
    private sealed class Attempt(long startedAt, long? comparedSince)
    {
        internal long StartedAt { get; } = startedAt;

        /// <summary>
        /// An anti-entropy comparison counts towards the catch-up only if it started at or after this timestamp; null if no comparison is
        /// needed.
        /// </summary>
        internal long? EarliestValidAntiEntropyStart => comparedSince;

        /// <summary>
        /// The timestamp since which this node has been ready in every respect except for catching up on the writes that it missed.
        /// </summary>
        internal long WaitingForCatchUpSince { get; set; } = startedAt;

        internal HashSet<string> PeersWithNoHintsForThisNode { get; } = new(StringComparer.Ordinal);

        /// <summary>
        /// For each peer, whether the peer was itself catching up after an outage when it first responded. If so, it was presumably down at
        /// the same time as this node, so this node waits for it only for a limited time.
        /// </summary>
        internal Dictionary<string, bool> WasAlsoCatchingUpByPeer { get; } = new(StringComparer.Ordinal);
    }
}
