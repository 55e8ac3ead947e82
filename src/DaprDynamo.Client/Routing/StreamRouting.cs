using System.Collections.Concurrent;

namespace DaprDynamo.Client.Routing;

/// <summary>
/// Makes a watch reconnect to a different node than the one that ended its stream. Health checks are not enough for this: a node can pass
/// them and accept new streams, but keep ending them, for example if it cannot read one key. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
internal sealed class StreamRouting(TimeProvider time)
{
    private static readonly TimeSpan AvoidNodeDuration = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<Uri, long> _lastDisconnectTimeByNode = [];

    /// <summary>Records that a node ended a stream, or that the connection was lost.</summary>
    internal void RecordStreamEnded(NodeAddress node)
    {
        _lastDisconnectTimeByNode[node.Uri] = time.GetTimestamp();
        foreach (var old in _lastDisconnectTimeByNode.Where(entry => !IsWithinAvoidNodeDuration(entry.Value)))
        {
            _lastDisconnectTimeByNode.TryRemove(old);
        }
    }

    /// <summary>Moves the nodes that recently ended a stream to the back, the most recent one last.</summary>
    internal IReadOnlyList<NodeAddress> OrderNodesForReconnect(IEnumerable<NodeAddress> nodes) =>
        [.. nodes.OrderBy(
            node => _lastDisconnectTimeByNode.TryGetValue(node.Uri, out var endedAt) && IsWithinAvoidNodeDuration(endedAt)
                ? endedAt
                : long.MinValue)];

    private bool IsWithinAvoidNodeDuration(long timestamp) => time.GetElapsedTime(timestamp) < AvoidNodeDuration;
}
