using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// Runs an anti-entropy exchange with each peer once per interval, one peer at a time. If an exchange finds differences or is incomplete,
/// the next one with that peer runs sooner.
/// </summary>
internal sealed class ExchangeScheduler(
    NodeContext node, IRecordIndex index, PageRepair pages, ReplicaClient replicas, FailureDetector detector,
    PeerStatusTable statuses, Random random)
{
    private static readonly TimeSpan MinPauseBetweenExchanges = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, ExchangeReport> _latestReports = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _expediteRequestedAtByPeer = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Schedule> _scheduleByPeer = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _catchingUpSinceByPeer = new(StringComparer.Ordinal);
    private readonly AsyncPulse _expediteSignal = new(node.Time);
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private ExchangeRound? _round;

    /// <summary>The report of the latest anti-entropy exchange with each peer.</summary>
    internal IReadOnlyCollection<ExchangeReport> LatestReports => [.. _latestReports.Values];

    /// <summary>Whether exchanges compare nothing, because the store is building its index.</summary>
    internal bool IsWaitingForIndex => !index.HasSummary(partition: 0);

    /// <summary>The latest completed anti-entropy comparison of each partition with each peer.</summary>
    internal ComparedPartitions CompletedComparisons { get; } = new();

    /// <summary>
    /// Requests that the next anti-entropy exchange with a peer start as soon as possible. The request applies to one exchange only, so a
    /// caller repeats it for as long as it waits for a result.
    /// </summary>
    internal void ExpediteExchangeWith(string peerId)
    {
        _expediteRequestedAtByPeer[peerId] = node.Time.GetTimestamp();
        _expediteSignal.PulseAll();
    }

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            var view = node.Members.Current;
            await AdvanceRoundAsync(view);
            var peers = view.MemberIds.Where(nodeId => nodeId != node.SelfId && !detector.IsSuspect(nodeId)).ToList();
            TrackPeersThatCatchUp(peers);
            foreach (var peerId in peers.Where(IsExchangeDue))
            {
                var startedAt = node.Time.GetTimestamp();
                var differed = await ExchangeAsync(view, peerId, loop, stopping);
                var endedAt = node.Time.GetTimestamp();
                var interval = MsToTimestampTicks(node.Options.ExchangeIntervalMs * (differed ? 0.1 : 0.8 + (0.4 * random.NextDouble())));

                // Pause after this anti-entropy exchange for at least as long as it took, even if the next one is requested early. The node
                // then spends at most half of its time on exchanges with one peer.
                var pause = Math.Max(endedAt - startedAt, MsToTimestampTicks(MinPauseBetweenExchanges.TotalMilliseconds));
                _scheduleByPeer[peerId] = new(endedAt, EarliestAt: endedAt + pause, DueAt: endedAt + interval);
            }

            if (peers.Count == 0)
            {
                loop.CompletePass();
            }

            var pollInterval = TimeSpan.FromMilliseconds(Math.Min(1000, node.Options.ExchangeIntervalMs / 10.0));
            await loop.IdleAsync(_expediteSignal.WaitAsync(pollInterval, stopping));
        }
    }

    /// <summary>Keeps one <see cref="ExchangeRound"/> in progress, and expedites it if a peer's reaping is waiting for it.</summary>
    private async Task AdvanceRoundAsync(ClusterView view)
    {
        var state = _round?.Advance(view, CompletedComparisons) ?? ExchangeRoundState.Void;
        if (state == ExchangeRoundState.Complete)
        {
            // Peers reap tombstones on the strength of these watermarks, so they must not be visible before they are durable.
            var round = _round!;
            await node.Recovery.TrySaveWatermarksAsync(recovery => recovery.WithReceived(round.Versions, round.RingEpoch));
        }

        if (state != ExchangeRoundState.InProgress)
        {
            _round = ExchangeRound.TryStart(node, statuses, view);
        }

        if (_round is not null && view.MemberIds.Any(IsWaitingForRound))
        {
            _round.UncomparedPeerIds.ToList().ForEach(ExpediteExchangeWith);
        }
    }

    private bool IsWaitingForRound(string nodeId) => statuses.LatestOf(nodeId)?.UrgentWatermark
        > node.Recovery.State.Watermarks.RememberedOf(nodeId).LatestReceivedIn(node.Members.Current.RingEpoch);

    private void TrackPeersThatCatchUp(List<string> peerIds)
    {
        var catchingUp = peerIds.FindAll(peerId => statuses.HealthOf(peerId) is { IsCatchingUp: true });
        _catchingUpSinceByPeer.Keys.Except(catchingUp).ToList().ForEach(peerId => _catchingUpSinceByPeer.Remove(peerId));
        catchingUp.ForEach(peerId => _catchingUpSinceByPeer.TryAdd(peerId, node.Time.GetTimestamp()));
    }

    private bool IsExchangeDue(string peerId)
    {
        // A peer that catches up runs its own exchanges. Concurrent ones would read the same leaves again, and find the same differences.
        var isLeftToPeer = _catchingUpSinceByPeer.TryGetValue(peerId, out var since)
            && node.Time.GetElapsedTime(since).TotalMilliseconds < node.Options.ExchangeIntervalMs;
        if (isLeftToPeer && !IsExpedited(peerId))
        {
            return false;
        }

        if (!_scheduleByPeer.TryGetValue(peerId, out var schedule))
        {
            return true;
        }

        var now = node.Time.GetTimestamp();
        return now >= schedule.DueAt || (IsExpedited(peerId) && now >= schedule.EarliestAt);
    }

    private bool IsExpedited(string peerId) => _expediteRequestedAtByPeer.TryGetValue(peerId, out var expeditedAt)
        && (!_scheduleByPeer.TryGetValue(peerId, out var last) || expeditedAt > last.EndedAt);

    private async Task<bool> ExchangeAsync(ClusterView view, string peerId, BackgroundLoop loop, CancellationToken stopping)
    {
        try
        {
            var exchange = new AntiEntropyExchange(node, index, pages, replicas, view, peerId, _throttle, CompletedComparisons)
            {
                ContinuesAfterRejectedRepairs = IsExpedited(peerId),
            };
            var report = await exchange.RunAsync(stopping);
            _latestReports[peerId] = report;
            loop.CompletePass();
            node.Alerts.Resolve($"exchange with {peerId}");
            node.Statistics.CountAntiEntropyExchange(report.Compared, report.Different);
            if (report.Repaired > 0)
            {
                node.Logger.LogInformation(
                    "Anti-entropy exchange with {Peer}: {Different} of {Compared} partitions differed, "
                    + "{Repaired} records repaired in {TookMs:0} ms",
                    peerId, report.Different, report.Compared, report.Repaired, report.Duration.TotalMilliseconds);
            }

            return report.Different > 0 || !report.IsComplete;
        }
        catch (StoreException failure)
        {
            node.Alerts.Warn($"exchange with {peerId}", $"Anti-entropy exchange with {peerId} failed; retrying. {failure.Message}");
            loop.FailPass();
            return false;
        }
    }

    private long MsToTimestampTicks(double ms) => (long)(ms / 1000 * node.Time.TimestampFrequency);

    /// <summary>
    /// The schedule of anti-entropy exchanges with one peer, as three timestamps: when the last exchange ended, how soon
    /// <see cref="ExpediteExchangeWith"/> may start the next one, and when the next regular one is due.
    /// </summary>
    private readonly record struct Schedule(long EndedAt, long EarliestAt, long DueAt);
}
