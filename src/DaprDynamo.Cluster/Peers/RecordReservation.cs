using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// The memory reserved for one key's record while a bulk operation (a batch, listing or prefix delete) makes one attempt to process that
/// key. A quorum read learns the record's size only from the responses. If the reservation cannot grow to that size immediately, the
/// attempt is interrupted and drops the record. An operation therefore never waits for memory while it holds some.
/// </summary>
/// <param name="memory">The node's memory budgets for bulk operations.</param>
/// <param name="lease">The bytes that were reserved before the attempt; null for none.</param>
/// <param name="copies">How many copies of the record the attempt may hold: one from each replica.</param>
/// <param name="slot">The position of a read in its batch's response; null for other operations.</param>
internal sealed class RecordReservation(BulkMemory memory, ByteBudget.Lease? lease, int copies, IResponseSlot? slot) : IDisposable
{
    /// <summary>
    /// The failure that is returned for a replica read that was skipped because its operation no longer needs it
    /// (<see cref="IsRecordNoLongerNeeded"/>).
    /// </summary>
    internal static readonly PeerFailure SkippedReadFailure = new(PeerFailureKind.Failed, "The read is no longer needed.");

    private ByteBudget.Lease? _lease = lease;
    private volatile bool _isDisposed;

    /// <summary>
    /// The size, in bytes, of a record for which this attempt could not reserve memory. The attempt was therefore interrupted, and the
    /// operation reserves this size before it tries again. Null if the attempt was not interrupted.
    /// </summary>
    internal long? SizeBytesToReserveOnRetry { get; private set; }

    /// <summary>
    /// Whether this attempt of a bulk operation has reserved any memory. Memory is reserved only once the key's record is known to be
    /// large.
    /// </summary>
    internal bool HasReservedMemory => _lease is { SizeBytes: > 0 };

    /// <summary>
    /// Whether this attempt of the operation no longer needs the key's record: the attempt has ended, or its result would not fit in the
    /// batch's response. Replica reads that have not started yet can then be skipped.
    /// </summary>
    internal bool IsRecordNoLongerNeeded => _isDisposed || slot is { IsBeyondResponseLimit: true };

    /// <summary>
    /// Grows this memory reservation to fit a record that a replica has returned. If that memory is not available immediately, marks the
    /// operation's current attempt as interrupted, so that the operation can wait for the memory and start again.
    /// </summary>
    internal void GrowOrInterruptAttempt(long recordSizeBytes)
    {
        if (IsRecordNoLongerNeeded)
        {
            SizeBytesToReserveOnRetry = recordSizeBytes;
            return;
        }

        var neededBytes = recordSizeBytes * copies;
        if (memory.IsTooSmallToReserve(recordSizeBytes) || neededBytes <= _lease?.SizeBytes)
        {
            return;
        }

        slot?.ReportExpectedSize(recordSizeBytes);
        _lease ??= memory.CoordinatorMemoryBudget.ReserveWithoutWaiting(0);
        var hasGrown = _lease.TryGrowTo(neededBytes);
        SizeBytesToReserveOnRetry = hasGrown ? null : recordSizeBytes;
    }

    /// <summary>
    /// Counts a record against the memory budget for as long as a background task keeps it after the operation has ended, for example while
    /// waiting for a slow replica.
    /// </summary>
    /// <returns>The lease; null if the record is too small to count.</returns>
    internal ByteBudget.Lease? ReserveForBackgroundWork(long recordSizeBytes) =>
        memory.IsTooSmallToReserve(recordSizeBytes) ? null : memory.CoordinatorMemoryBudget.ReserveWithoutWaiting(recordSizeBytes);

    public void Dispose()
    {
        _isDisposed = true;
        _lease?.Dispose();
    }
}
