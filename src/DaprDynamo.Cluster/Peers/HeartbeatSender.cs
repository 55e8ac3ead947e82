using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Pings every peer periodically. This detects a hung peer before a client has to wait for it, clears the suspicion of a peer that has
/// recovered, and keeps each peer's clock reading fresh for <see cref="ClockEcho"/>. Late responses still count, because they distinguish a
/// busy peer from a dead one.
/// </summary>
internal sealed class HeartbeatSender(
    NodeContext node, ReplicaClient replicas, FailureDetector detector, RoundTripTable roundTrips, LargeMessageCheck largeMessages,
    Random random)
{
    /// <summary>How long the node keeps waiting for a late heartbeat response, as a multiple of the heartbeat timeout.</summary>
    private const int LateResponseTimeoutMultiplier = 5;

    /// <summary>The node logs a warning if its clock differs from the cluster time, or that time is uncertain, by more than this.</summary>
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromMilliseconds(ClusterTime.ToleranceMs);

    /// <summary>
    /// How long the cluster time may stay unknown before the node logs a warning. It is briefly unknown after every start and clock jump.
    /// </summary>
    private static readonly TimeSpan UnknownClusterTimeWarningDelay = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(20);

    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(node.Options.HeartbeatTimeoutMs);

    private readonly ConcurrentDictionary<string, bool> _peersWithHeartbeatInFlight = new(StringComparer.Ordinal);

    private long? _clusterTimeUnknownSince;

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            var view = node.Members.Current;
            node.UpdateClusterTime();
            ReportClockProblems(view);
            largeMessages.StartTestIfDue(view, stopping);
            foreach (var nodeId in view.MemberIds)
            {
                if (nodeId != node.SelfId && !_peersWithHeartbeatInFlight.ContainsKey(nodeId))
                {
                    _peersWithHeartbeatInFlight[nodeId] = true;
                    _ = PingAsync(view, nodeId, stopping);
                }
            }

            // Jitter prevents nodes that started together from always sending their heartbeats simultaneously.
            var jitter = 0.8 + (0.4 * random.NextDouble());
            var roundStartedAt = node.Time.GetTimestamp();
            var interval = TimeSpan.FromMilliseconds(Math.Max(1, node.Options.HeartbeatIntervalMs * jitter));
            loop.CompletePass();
            await loop.IdleAsync(replicas.WaitForStaleViewRejectionAsync(interval, stopping));
            if (node.Time.GetElapsedTime(roundStartedAt) < MinInterval)
            {
                await loop.DelayAsync(MinInterval, stopping);
            }
        }
    }

    private void ReportClockProblems(ClusterView view)
    {
        if (view.MemberIds.IsEmpty || node.ClusterTime.IsKnown)
        {
            _clusterTimeUnknownSince = null;
            node.Alerts.Resolve("cluster time");
            ReportClockSkew();
            return;
        }

        _clusterTimeUnknownSince ??= node.Time.GetTimestamp();
        if (node.Time.GetElapsedTime(_clusterTimeUnknownSince.Value) > UnknownClusterTimeWarningDelay)
        {
            node.Alerts.Warn(
                "cluster time",
                $"{node.SelfId} does not know the cluster time, and rejects requests for values that have a TTL. It needs responses from "
                + "a majority of the members, and their system clocks must agree. Start the missing members, or correct the clocks.");
        }
    }

    /// <summary>
    /// Warns if the local clock is far from the cluster time, which affects log timestamps and certificate checks, or if the clocks
    /// disagree so that values expire late.
    /// </summary>
    private void ReportClockSkew()
    {
        var skew = node.ClusterTime.LocalSkew;
        var uncertainty = TimeSpan.FromMilliseconds(node.ClusterTime.Read().UncertaintyMs);
        if (skew.Duration() > MaxClockSkew)
        {
            node.Alerts.Warn(
                "clock",
                $"The clock of {node.SelfId} is {skew.Duration():d'.'hh':'mm':'ss} {(skew > TimeSpan.Zero ? "ahead of" : "behind")} "
                + "the cluster time (the median of the members' clocks). TTLs use the cluster time, not this clock. "
                + "Correct this machine's clock.");
        }
        else if (uncertainty > MaxClockSkew)
        {
            node.Alerts.Warn(
                "clock",
                $"The clocks of the running members are {uncertainty.TotalSeconds:F0} seconds apart, and {node.SelfId} cannot determine "
                + "which is right. Values with a TTL expire up to that much later. Correct the clocks, and start any missing members.");
        }
        else
        {
            node.Alerts.Resolve("clock");
        }
    }

    private async Task PingAsync(ClusterView view, string nodeId, CancellationToken stopping)
    {
        var sentAt = node.Time.GetTimestamp();
        var response = AwaitPongAsync(view, nodeId, stopping);
        using var timer = new CancellationTokenSource();
        await Task.WhenAny(response, Task.Delay(_timeout, node.Time, timer.Token));
        timer.Cancel();
        if (!response.IsCompleted)
        {
            detector.Observe(nodeId, new PeerFailure(PeerFailureKind.NoAnswer, $"{nodeId} is not responding."), sentAt);
        }

        // Allow the next heartbeat, even if this one is still waiting for a late response.
        _peersWithHeartbeatInFlight.TryRemove(nodeId, out _);
    }

    private async Task AwaitPongAsync(ClusterView view, string nodeId, CancellationToken stopping)
    {
        try
        {
            var sentAt = node.Time.GetTimestamp();
            var deadline = Deadline.After(_timeout * LateResponseTimeoutMultiplier, node.Time);
            var response = await replicas.PingAsync(view, nodeId, deadline, stopping);
            if (response is Pong)
            {
                roundTrips.Record(nodeId, node.Time.GetElapsedTime(sentAt));
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }
}
