using System.Collections.Concurrent;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>Stores each peer's latest heartbeat response: its progress in ring changes, its health and its clock reading.</summary>
internal sealed class PeerStatusTable(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, Report> _latestHeartbeatResponses = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ulong> _viewDigestsAtRejection = new(StringComparer.Ordinal);

    /// <summary>The peer's latest status; null if it has not responded yet.</summary>
    internal MemberStatus? this[string nodeId] => LatestOf(nodeId)?.Status;

    /// <summary>The peer's latest health report; null if it has not responded yet.</summary>
    internal NodeHealth? HealthOf(string nodeId) => LatestOf(nodeId)?.Health;

    /// <summary>The peer's latest response; null if it has not responded yet.</summary>
    internal Pong? LatestOf(string nodeId) => _latestHeartbeatResponses.GetValueOrDefault(nodeId)?.Pong;

    /// <summary>Returns whether a peer with a working disk is copying lost data again, or has yet to rule out a restore.</summary>
    internal bool IsRecovering(string nodeId) =>
        LatestOf(nodeId) is { Health.Disk: DiskState.Healthy } and ({ Health.IsRefilling: true } or { BlocksRequesterRecords: true });

    /// <summary>Returns whether the peer has responded to a heartbeat that was sent at or after a timestamp.</summary>
    internal bool HasRespondedSince(string nodeId, long timestamp) =>
        _latestHeartbeatResponses.GetValueOrDefault(nodeId)?.SentAt >= timestamp;

    /// <summary>The time since the peer last responded to a heartbeat; null if it never has.</summary>
    internal TimeSpan? TimeSinceResponse(string nodeId) => _latestHeartbeatResponses.TryGetValue(nodeId, out var report)
        ? time.GetElapsedTime(report.ReceivedAt)
        : null;

    /// <summary>
    /// Returns whether a peer responds to heartbeats, but is outside this node's cluster. That ends when its member records change.
    /// </summary>
    internal bool HasRejectedSync(string nodeId) =>
        _viewDigestsAtRejection.TryGetValue(nodeId, out var digest) && this[nodeId]?.ViewDigest == digest;

    /// <summary>Records that a peer has refused to exchange member records. The status is from before the request.</summary>
    internal void RecordRejectedSync(string nodeId, MemberStatus statusBefore) => _viewDigestsAtRejection[nodeId] = statusBefore.ViewDigest;

    /// <summary>Records a response, unless one to a later heartbeat has already arrived.</summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="pong">The response.</param>
    /// <param name="sentAt">The local timestamp at which the heartbeat was sent.</param>
    internal void Record(string nodeId, Pong pong, long sentAt) => _latestHeartbeatResponses.AddOrUpdate(
        nodeId,
        static (_, report) => report,
        static (_, latest, report) => report.SentAt >= latest.SentAt ? report : latest,
        new Report(pong, sentAt, time.GetTimestamp()));

    /// <summary>
    /// Returns a lower bound of what the peer's clock showed at a local timestamp. The peer can therefore overestimate the age of a
    /// message, but never underestimate it.
    /// </summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="timestamp">The local timestamp.</param>
    /// <param name="maxAge">The maximum age of the peer's latest response.</param>
    /// <returns>The reading; null if the peer has not responded recently enough.</returns>
    internal ClockEcho? EstimatePeerClockAt(string nodeId, long timestamp, TimeSpan maxAge)
    {
        if (!_latestHeartbeatResponses.TryGetValue(nodeId, out var report) || time.GetElapsedTime(report.ReceivedAt) > maxAge)
        {
            return null;
        }

        // If the peer's heartbeat response arrived after the requested timestamp, subtract the time in between from the clock value that it
        // reported. The result must not exceed the peer's real clock at that timestamp.
        var since = report.ReceivedAt > timestamp ? Math.Ceiling(time.GetElapsedTime(timestamp, report.ReceivedAt).TotalMilliseconds) : 0;
        return report.Pong.Clock with { ClockMs = report.Pong.Clock.ClockMs - (long)since };
    }

    private sealed record Report(Pong Pong, long SentAt, long ReceivedAt);
}
