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

    private readonly ConcurrentDictionary<string, RecentDurations> _peers = new(StringComparer.Ordinal);

    internal void Record(string nodeId, TimeSpan roundTrip) =>
        _peers.GetOrAdd(nodeId, static (_, clock) => new RecentDurations(clock, MinSampleSpacing), time).Record(roundTrip);

    /// <summary>Returns the round-trip times to a peer in the last minute, shortest first.</summary>
    internal IReadOnlyList<TimeSpan> ReadSorted(string nodeId) => _peers.GetValueOrDefault(nodeId)?.ReadSorted() ?? [];
}
