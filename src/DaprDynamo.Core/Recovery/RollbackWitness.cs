namespace DaprDynamo.Core.Recovery;

/// <summary>The report of a peer that remembers a later state of this node's disk than the one with which the node started.</summary>
public sealed record RollbackWitness(RememberedWatermarks Remembered, RestorePoint Point)
{
    /// <summary>Whether the peer has received the copy's writes for the partitions that it replicated at the time of the copy.</summary>
    public bool HasReceivedCopy => Remembered.Received.Any(Follows);

    /// <summary>Returns whether the peer has also received them for its partitions in a later ring.</summary>
    public bool HasReceivedCopyIn(ulong ringEpoch) =>
        Remembered.LatestRingEpoch == ringEpoch && Remembered.Received is [.., var latest] && Follows(latest);

    private bool Follows(DiskVersion received) => received.HasSameHistoryAs(Point.Version) && received.Watermark > Point.Version.Watermark;
}
