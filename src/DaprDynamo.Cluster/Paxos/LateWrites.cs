using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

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
        if (NowMs(now, node) < notAfterMs)
        {
            return null;
        }

        // Without the cluster time, this node's clock may be wrong, so the next replica takes over.
        return now.IsKnown
            ? OperationResult.NotExecuted(OperationStatus.TooLate, node.SelfId)
            : OperationResult.ClusterTimeUnknown(node.SelfId);
    }

    /// <summary>Returns the time by which limits are judged. After a suspend, only the wall clock shows the time that has passed.</summary>
    internal static long NowMs(TimeReading now, NodeContext node) =>
        now.IsKnown ? now.LatestMs : Math.Max(now.LatestMs, node.Time.GetUtcNow().ToUnixTimeMilliseconds());
}
