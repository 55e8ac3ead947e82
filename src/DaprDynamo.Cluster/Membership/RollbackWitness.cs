using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The report of a peer that remembers a later state of this node's disk than the one with which the node started.</summary>
internal sealed record RollbackWitness(RememberedWatermarks Remembered, RestorePoint Point)
{
    /// <summary>Whether this node had already lost the copy's data once before, so that it may never have passed the data on.</summary>
    internal bool SawEarlierDataLoss => !DiskVersion.AreContinuous(Remembered.Latest, Point.Version.Watermark);

    internal bool HasReceivedCopy =>
        Remembered.Received.Any(received => received.HasSameHistoryAs(Point.Version) && received.Watermark > Point.Version.Watermark);
}
