using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Supplies the fallback nodes that stand in for a key's unreachable replicas during one request: in ring order, each at most once, and
/// skipping those suspected to be down.
/// </summary>
internal sealed class FallbackReplicas(PreferenceList list, FailureDetector detector, bool sloppy)
{
    private readonly Queue<string> _remaining = new(sloppy ? list.FallbackIds.Where(nodeId => !detector.IsSuspect(nodeId)) : []);

    internal bool HasRemaining => _remaining.Count > 0;

    /// <summary>Takes the next fallback; null if none is left.</summary>
    internal string? TakeNext() => _remaining.TryDequeue(out var nodeId) ? nodeId : null;

    /// <summary>Removes a member from the remaining fallback candidates, because it already takes part in the request.</summary>
    internal void Exclude(string nodeId)
    {
        for (var left = _remaining.Count; left > 0; left--)
        {
            var next = _remaining.Dequeue();
            if (next != nodeId)
            {
                _remaining.Enqueue(next);
            }
        }
    }
}
