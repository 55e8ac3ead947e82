using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>Enforces <see cref="KeyOperation.NotAfterMs"/>.</summary>
internal static class LateWrites
{
    /// <returns>Why this node must not start a change with this limit; null if it may.</returns>
    internal static OperationResult? RejectionOf(long notAfterMs, NodeContext node)
    {
        if (notAfterMs == 0)
        {
            return null;
        }

        var now = node.ClusterTime.Read();
        if (now.IsKnown)
        {
            return now.LatestMs < notAfterMs ? null : OperationResult.TooLate(node.SelfId);
        }

        // After a suspend, only the wall clock shows the time that has passed. If it is wrong instead, the next replica takes over.
        var latestMs = Math.Max(now.LatestMs, node.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return latestMs < notAfterMs ? null : OperationResult.ClusterTimeUnknown(node.SelfId);
    }
}
