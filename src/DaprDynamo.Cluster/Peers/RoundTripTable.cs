using System.Collections.Concurrent;
using DaprDynamo.Cluster.Diagnostics;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Retains the round-trip times of recent heartbeats to each peer. A peer responds to a heartbeat without using its disk, so these times
/// distinguish a slow network from a slow disk. Thread-safe.
/// </summary>
internal sealed class RoundTripTable(TimeProvider time)
{
    private static readonly TimeSpan MinSampleSpacing = TimeSpan.FromMilliseconds(250);

    // The shortest round trip expires, so that a route that has become permanently longer eventually counts as normal.
    private static readonly TimeSpan ShortestRetention = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<string, RecentDurations> _peers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Sample> _shortest = new(StringComparer.Ordinal);

    internal void Record(string nodeId, TimeSpan roundTrip)
    {
        _peers.GetOrAdd(nodeId, static (_, clock) => new RecentDurations(clock, MinSampleSpacing), time).Record(roundTrip);
        var shortest = _shortest.GetValueOrDefault(nodeId);
        if (shortest is null || roundTrip <= shortest.RoundTrip || time.GetElapsedTime(shortest.RecordedAt) > ShortestRetention)
        {
            _shortest[nodeId] = new Sample(roundTrip, time.GetTimestamp());
        }
    }

    /// <summary>Returns the shortest round-trip time to a peer in about the last day; null if the peer has never responded.</summary>
    internal TimeSpan? ReadShortest(string nodeId) => _shortest.GetValueOrDefault(nodeId)?.RoundTrip;

    /// <summary>Returns the round-trip times to a peer in the last minute, shortest first.</summary>
    internal IReadOnlyList<TimeSpan> ReadSorted(string nodeId) => _peers.GetValueOrDefault(nodeId)?.ReadSorted() ?? [];

    private sealed record Sample(TimeSpan RoundTrip, long RecordedAt);
}
