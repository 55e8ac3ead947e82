using System.Collections.Concurrent;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Remembers for a few seconds which replicas reported a full disk, so that writes are forwarded to other replicas first.
/// </summary>
internal sealed class FullDiskTracker(TimeProvider time)
{
    private static readonly TimeSpan DiskFullReportLifetime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, long> _reportedFullAt = new(StringComparer.Ordinal);

    internal void Add(string nodeId) => _reportedFullAt[nodeId] = time.GetTimestamp();

    internal bool Contains(string nodeId) =>
        _reportedFullAt.TryGetValue(nodeId, out var seenAt) && time.GetElapsedTime(seenAt) < DiskFullReportLifetime;
}
