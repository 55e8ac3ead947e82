using System.Collections.Immutable;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The membership and transfer state that a node reports in every heartbeat response.</summary>
/// <param name="ViewDigest">A digest of the node's member records. Nodes whose digests differ need to synchronize.</param>
/// <param name="OldestActiveEpoch">
/// The oldest ring epoch that any of the node's in-flight requests uses; its current ring epoch if there is none.
/// </param>
/// <param name="LastTransferredRingEpoch">
/// The epoch of the ring change for which the node has copied all partitions that it gains; 0 for none.
/// </param>
/// <param name="PersistedEpoch">The latest ring epoch that the node has persisted. It can lag if the disk is full.</param>
/// <param name="Transfer">The progress of the node's current transfer.</param>
public sealed record MemberStatus(
    ulong ViewDigest, ulong OldestActiveEpoch, ulong LastTransferredRingEpoch, ulong PersistedEpoch, TransferProgress Transfer)
{
    /// <summary>A digest of the node's ring epoch and rings.</summary>
    public ulong RingDigest { get; init; }

    /// <summary>
    /// A counter that the node increments and persists while its data changes. If it is lower than the value that a peer remembers,
    /// the node's data directory was restored from a backup.
    /// </summary>
    public ulong DiskWatermark { get; init; }

    /// <summary>
    /// The number of the node's partitions that may lack committed writes, because it has copied them from too few of their previous
    /// owners.
    /// </summary>
    public int IncompletePartitionCount { get; init; }

    /// <summary>
    /// The previous owners from which the node must still copy, to complete the partitions counted in
    /// <see cref="IncompletePartitionCount"/>.
    /// </summary>
    public ImmutableArray<string> PreviousOwnersToCopyFrom { get; init; } = [];
}

/// <summary>A node's progress in copying the partitions that it gains.</summary>
/// <param name="PartitionsDone">Partitions copied.</param>
/// <param name="PartitionsTotal">All partitions to copy, including the finished ones; 0 if there is no transfer.</param>
/// <param name="SizeBytesDone">Bytes of records copied.</param>
/// <param name="BytesPerSecond">The transfer rate.</param>
public sealed record TransferProgress(int PartitionsDone, int PartitionsTotal, long SizeBytesDone, double BytesPerSecond)
{
    /// <summary>The progress of a node that has no partitions to copy.</summary>
    public static readonly TransferProgress None = new(0, 0, 0, 0);

    /// <summary>The total size, extrapolated from the finished partitions; null until the first is finished.</summary>
    public long? EstimatedTotalSizeBytes => PartitionsDone == 0 ? null : SizeBytesDone / PartitionsDone * PartitionsTotal;

    /// <summary>The remaining time at the current rate; null if it cannot be estimated yet.</summary>
    public double? SecondsLeft =>
        EstimatedTotalSizeBytes is { } total && BytesPerSecond > 0 ? Math.Max(0, total - SizeBytesDone) / BytesPerSecond : null;
}
