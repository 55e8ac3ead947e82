using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The report of a peer that remembers a later state of this node's disk than the one with which the node started.</summary>
internal sealed record RollbackWitness(RememberedWatermarks Remembered, RestorePoint Point)
{
    internal bool HasReapedSinceCopy => Remembered.Reaped > Point.Watermark;

    internal bool HasReceivedCopy => Remembered.Received > Point.Watermark;
}
