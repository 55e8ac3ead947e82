using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Health;

/// <summary>
/// Runs the ok-to-stop check by gathering the evidence for <see cref="StopRules"/>: a fresh heartbeat from every peer and, to judge whether
/// the disk may be lost, an anti-entropy comparison of every partition that began after the operator first asked. On a large store the
/// comparison outlasts one request, so repeated requests continue it.
/// </summary>
internal sealed class StopCheck(
    NodeContext node,
    MemberGossip gossip,
    RingChangeCoordinator changes,
    HintStore hints,
    LostRecordLedger losses,
    ReplicaClient replicas,
    ExchangeScheduler exchanges)
{
    // How long the check waits for heartbeats. Together with AntiEntropyComparisonTimeout, it stays below the admin client's default
    // timeout of five seconds.
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AntiEntropyComparisonTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The longest time between two ok-to-stop requests for which the second request can reuse the anti-entropy comparisons made since the
    /// first. After a longer gap, the comparisons start over.
    /// </summary>
    private static readonly TimeSpan MaxIdleTimeToReuseComparison = TimeSpan.FromSeconds(10);

    private static readonly StopVerdict RingChanged = new(Safety.Unknown, [], ["The ring changed during the check. Repeat the check."]);

    private static readonly StopVerdict HasLostRecords = new(Safety.Unsafe, [], [LostRecordLedger.AcknowledgeFirstMessage]);

    private volatile AntiEntropyComparison? _antiEntropyComparison;

    internal async Task<StopReport> RunAsync(CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        if (EvaluateMembership(view) is { } verdict)
        {
            return new(verdict, verdict);
        }

        var responses = await PingAllAsync(view, cancellationToken);
        var rules = CreateRules(view, responses);
        var hintCounts = await hints.CountAsync();

        // First evaluate whether losing this node's disk is safe on the assumption that the peers hold all of its data. The slow comparison
        // that verifies this assumption can only make the verdict worse, so it runs only if this verdict is Safe.
        var loseDisk = rules.EvaluateDiskLoss(hintCounts, static (_, _) => new(Safety.Safe));
        if (loseDisk.Safety == Safety.Safe)
        {
            var since = GetOrResetAntiEntropyCutoff(view, responses);
            loseDisk = await WaitForAntiEntropyAsync(rules, since, cancellationToken);
        }

        if (loseDisk.Safety == Safety.Safe && losses.Current.Unacknowledged > 0)
        {
            loseDisk = HasLostRecords;
        }

        if (loseDisk.Safety != Safety.Unknown)
        {
            _antiEntropyComparison = null;
        }

        return node.Members.Current.RingEpoch == view.RingEpoch
            ? new(rules.EvaluateStop(node.Options.SloppyQuorum), loseDisk)
            : new(RingChanged, RingChanged);
    }

    /// <summary>Checks only whether the node can stop, without disturbing the comparisons of <see cref="RunAsync"/>.</summary>
    internal async Task<StopVerdict> RunStopOnlyAsync(CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        var verdict = EvaluateMembership(view) ?? EvaluateStop(view, await PingAllAsync(view, cancellationToken));
        return node.Members.Current.RingEpoch == view.RingEpoch ? verdict : RingChanged;
    }

    /// <summary>Judges whether the node can stop without sending anything.</summary>
    /// <param name="latestOf">Returns a peer's latest heartbeat response; null if the peer does not respond.</param>
    internal StopVerdict EstimateStop(Func<string, Pong?> latestOf)
    {
        var view = node.Members.Current;
        return EvaluateMembership(view) ?? EvaluateStop(view, view.MemberIds.Remove(node.SelfId).ToDictionary(nodeId => nodeId, latestOf));
    }

    private StopVerdict? EvaluateMembership(ClusterView view) =>
        StopRules.EvaluateMembership(view, node.SelfId, changes.HasLeftCluster, gossip.NotServingReason);

    private StopVerdict EvaluateStop(ClusterView view, Dictionary<string, Pong?> responses) =>
        CreateRules(view, responses).EvaluateStop(node.Options.SloppyQuorum);

    private StopRules CreateRules(ClusterView view, Dictionary<string, Pong?> responses) => new(
        view,
        node.SelfId,
        responses.ToDictionary(pair => pair.Key, pair => StopRules.EvaluatePeer(view, pair.Key, pair.Value), StringComparer.Ordinal));

    /// <summary>Sends a heartbeat to every peer, and returns each one's response; null for a peer that did not respond in time.</summary>
    private async Task<Dictionary<string, Pong?>> PingAllAsync(ClusterView view, CancellationToken cancellationToken)
    {
        var pings = view.MemberIds.Where(nodeId => nodeId != node.SelfId)
            .ToDictionary(nodeId => nodeId, nodeId => replicas.PingAsync(view, nodeId, CancellationToken.None), StringComparer.Ordinal);
        await Task.WhenAny(Task.WhenAll(pings.Values), Task.Delay(HeartbeatTimeout, node.Time, CancellationToken.None));
        cancellationToken.ThrowIfCancellationRequested();

        var responses = new Dictionary<string, Pong?>(StringComparer.Ordinal);
        foreach (var (nodeId, ping) in pings)
        {
            responses[nodeId] = ping.IsCompleted ? await ping as Pong : null;
        }

        return responses;
    }

    /// <summary>
    /// Returns the time from which anti-entropy comparisons count as evidence for the ok-to-stop check. Consecutive requests share that
    /// time, so that a long comparison can span them. It is reset to now if a peer has restarted, the members have changed, or the previous
    /// request was too long ago.
    /// </summary>
    /// <returns>The time, as a timestamp.</returns>
    private long GetOrResetAntiEntropyCutoff(ClusterView view, Dictionary<string, Pong?> responses)
    {
        var now = node.Time.GetTimestamp();
        var fingerprint = responses.Values.Aggregate(view.MembershipDigest, static (sum, response) => sum ^ (response?.Clock.Session ?? 0));
        var earlier = _antiEntropyComparison;
        var isContinued = earlier?.Fingerprint == fingerprint
            && node.Time.GetElapsedTime(earlier.RequestedAt) <= MaxIdleTimeToReuseComparison;
        var startedAt = isContinued ? earlier!.StartedAt : now;
        _antiEntropyComparison = new(fingerprint, startedAt, RequestedAt: now);
        return startedAt;
    }

    private async Task<StopVerdict> WaitForAntiEntropyAsync(StopRules rules, long since, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(AntiEntropyComparisonTimeout, node.Time);
        while (true)
        {
            var uncompared = new SortedSet<string>(StringComparer.Ordinal);
            var verdict =
                rules.EvaluateDiskLoss(
                    await hints.CountAsync(), (nodeId, partition) => CheckPeerHoldsPartition(nodeId, partition, since, uncompared));
            if (verdict.Safety != Safety.Unknown || deadline.HasPassed(node.Time) || node.Disk.IsFaulty)
            {
                return verdict;
            }

            foreach (var nodeId in uncompared)
            {
                exchanges.ExpediteExchangeWith(nodeId);
            }

            await Task.Delay(PollInterval, node.Time, cancellationToken);
        }
    }

    /// <summary>
    /// Returns whether a recent anti-entropy comparison shows that a peer holds all of this node's data of a partition. If not, adds the
    /// peer to <paramref name="uncompared"/>, unless the local disk is faulty.
    /// </summary>
    private PeerSafety CheckPeerHoldsPartition(string nodeId, int partition, long since, SortedSet<string> uncompared)
    {
        if (node.Disk.IsFaulty)
        {
            return new(Safety.Unknown,
                $"The disk of {node.SelfId} is stalled or failing, so its data cannot be compared with the other replicas.");
        }

        var pass = exchanges.CompletedComparisons.FindLatestComparison(nodeId, partition);
        var isRecent = pass?.StartedAt >= since;
        if (isRecent && pass is { IsTwoWay: true })
        {
            return new(Safety.Safe);
        }

        uncompared.Add(nodeId);
        return new(Safety.Unknown, isRecent
            ? $"Some records could not be copied to {nodeId}. Either the records are corrupt, or that node is rejecting writes."
            : $"{node.SelfId} is still comparing its data with {nodeId}. Repeat the check every few seconds.");
    }

    private sealed record AntiEntropyComparison(ulong Fingerprint, long StartedAt, long RequestedAt);
}
