using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// The engine's memory budgets for large records. A request reserves memory in this order: for its response on the node that received it,
/// in <see cref="Operations"/> on its coordinator, and in <see cref="PeerRequests"/> on each replica. The holder of a later budget never
/// waits for an earlier one, so nodes cannot deadlock.
/// </summary>
internal sealed class RecordMemory(CapacityLimits limits, TimeProvider time)
{
    internal static readonly PeerFailure ExhaustedFailure = new(PeerFailureKind.Overloaded, "The node has no memory for a large record.");

    /// <summary>The size of the largest record that is loaded without a reservation.</summary>
    internal int SmallSizeBytes => limits.MaxSmallRecordSizeBytes;

    /// <summary>Counts the replicas' copies of each record on which this node coordinates an operation.</summary>
    internal MemoryBudget Operations { get; } = new(limits.OperationMemorySizeBytes, limits.MaxSmallRecordSizeBytes, time);

    /// <summary>
    /// Counts the records of the proposals that this node recovers. They cannot wait for <see cref="Operations"/>, whose holders may be
    /// waiting for them.
    /// </summary>
    internal MemoryBudget Recoveries { get; } = new(limits.OperationMemorySizeBytes / 2, limits.MaxSmallRecordSizeBytes, time);

    /// <summary>Counts the records that this node loads for other coordinators, which do not wait for a replica that lags.</summary>
    internal MemoryBudget PeerRequests { get; } = new(limits.PeerRequestMemorySizeBytes, limits.MaxSmallRecordSizeBytes, time);

    /// <summary>Returns the size of the values that a response contains or announces.</summary>
    internal static int SizeBytesOf(PeerResponse response) => response switch
    {
        ReplicaRead read => (int)read.Versions.ValuesSizeBytes,
        RecordTooLarge tooLarge => tooLarge.SizeBytes,
        _ => 0,
    };

    /// <summary>
    /// Returns the size limit for reading a record of the expected size, which is 0 if it is unknown. The limit is an eighth higher, so
    /// that a read cannot start over forever while other clients append to the value.
    /// </summary>
    internal static int LimitFor(int expectedSizeBytes, CapacityLimits limits) =>
        (int)Math.Clamp(expectedSizeBytes * 9L / 8, limits.MaxSmallRecordSizeBytes, int.MaxValue);

    /// <summary>Reserves the replicas' copies of a record, unless it is small.</summary>
    /// <param name="isForPaxos">Whether the replicas may also return an uncommitted proposal of that size.</param>
    /// <returns>False if the memory has not become available in time.</returns>
    internal ValueTask<bool> ReserveCopiesAsync(MemoryLease lease, long sizeBytes, int replicaCount, bool isForPaxos, Deadline deadline) =>
        sizeBytes <= SmallSizeBytes ? new(true) : lease.GrowToAsync(sizeBytes * replicaCount * (isForPaxos ? 2 : 1), deadline);

    /// <inheritdoc cref="LimitFor(int, CapacityLimits)"/>
    internal int LimitFor(int expectedSizeBytes) => LimitFor(expectedSizeBytes, limits);
}
