using System.Collections.Concurrent;

namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>
/// A completed anti-entropy comparison of one partition with a peer. Afterwards, this node holds all of the peer's records of that
/// partition, except those that are corrupt on the peer.
/// </summary>
/// <param name="StartedAt">When the exchange began, as a timestamp.</param>
/// <param name="IsTwoWay">Whether the peer also holds all of this node's records. That is so if none of them was corrupt, and the peer
/// rejected no repair.</param>
internal readonly record struct PartitionComparison(long StartedAt, bool IsTwoWay);

/// <summary>
/// Records, for each peer and partition, the latest completed anti-entropy comparison since this process started. It is kept per partition
/// because, under load, every exchange may end early while successive exchanges together still cover all partitions. Thread-safe.
/// </summary>
internal sealed class ComparedPartitions
{
    private readonly ConcurrentDictionary<(string PeerId, int Partition), PartitionComparison> _latestComparisons = new();

    /// <summary>Returns the latest completed anti-entropy comparison of a partition with a peer; null if there is none.</summary>
    internal PartitionComparison? FindLatestComparison(string peerId, int partition) =>
        _latestComparisons.TryGetValue((peerId, partition), out var pass) ? pass : null;

    /// <summary>Returns whether exchanges that began at or after a timestamp have compared all the partitions with a peer.</summary>
    internal bool AreComparedSince(string peerId, IEnumerable<int> partitions, long timestamp) =>
        partitions.All(partition => FindLatestComparison(peerId, partition)?.StartedAt >= timestamp);

    internal void Add(string peerId, int partition, PartitionComparison pass) => _latestComparisons[(peerId, partition)] = pass;
}
