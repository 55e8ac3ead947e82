using System.Collections.Concurrent;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>What each peer said in answer to the latest heartbeat: how far it is, and what its clock shows. Answers may overtake each other.</summary>
internal sealed class PeerStatuses(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, Report> _latest = new(StringComparer.Ordinal);

    /// <summary>How far the peer is; null when it has not been heard of.</summary>
    internal MemberStatus? this[string nodeId] => _latest.GetValueOrDefault(nodeId)?.Said.Status;

    /// <summary>The peer's latest health report; null if it has not responded yet, or runs a release before 0.3.0.</summary>
    internal NodeHealth? HealthOf(string nodeId) => _latest.GetValueOrDefault(nodeId)?.Said.Health;

    /// <summary>The time since the peer last responded to a heartbeat; null if it never has.</summary>
    internal TimeSpan? TimeSinceResponse(string nodeId) => _latest.TryGetValue(nodeId, out var report)
        ? time.GetElapsedTime(report.HeardAt)
        : null;

    /// <summary>Takes note of an answer, unless a heartbeat that was sent later has been answered already.</summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="answer">What it said.</param>
    /// <param name="askedAt">When the heartbeat was sent, a timestamp of this node.</param>
    internal void Hear(string nodeId, Pong answer, long askedAt) => _latest.AddOrUpdate(
        nodeId,
        static (_, report) => report,
        static (_, latest, report) => report.AskedAt >= latest.AskedAt ? report : latest,
        new Report(answer, askedAt, time.GetTimestamp()));

    /// <summary>
    /// A reading that the peer's clock had certainly reached by a moment of this node's clock: never too late, so that the
    /// peer never takes what it should refuse. Null when the peer has not been heard of, or not for as long as this.
    /// </summary>
    /// <param name="nodeId">The peer.</param>
    /// <param name="moment">The moment, a timestamp of this node.</param>
    /// <param name="oldest">How long ago the peer may have been heard.</param>
    internal ClockEcho? EchoAt(string nodeId, long moment, TimeSpan oldest)
    {
        if (!_latest.TryGetValue(nodeId, out var report) || time.GetElapsedTime(report.HeardAt) > oldest)
        {
            return null;
        }

        // Heard after the moment: then the peer's clock showed less at the moment, by no more than has passed here since.
        var since = report.HeardAt > moment ? Math.Ceiling(time.GetElapsedTime(moment, report.HeardAt).TotalMilliseconds) : 0;
        return report.Said.Clock with { ClockMs = report.Said.Clock.ClockMs - (long)since };
    }

    private sealed record Report(Pong Said, long AskedAt, long HeardAt);
}
