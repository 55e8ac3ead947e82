using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Coordinates the operations of bulk requests within the node's memory budget (see <see cref="BulkMemory"/>). Reserving the largest
/// possible record for each would serialize batches of small values, so the real size is determined in one of two ways:
/// <list type="bullet">
/// <item>An operation that begins with a quorum read starts without a reservation. If the record does not fit in the budget, the read is
/// interrupted, and the operation waits for that many bytes and starts again. It has changed nothing by then.</item>
/// <item>Any other operation cannot be interrupted. It first looks up the size of the local record, and waits for that many bytes.</item>
/// </list>
/// An operation that gets no memory in time ends as <see cref="OperationStatus.Overloaded"/>, and has changed nothing.
/// </summary>
internal sealed class BulkOperationExecutor(NodeContext node, BulkMemory memory, LocalRecords records, KeyOperationCoordinator operations)
{
    /// <summary>
    /// The fraction of the time until its deadline for which an operation may wait for memory. It needs the remaining time to reach its
    /// quorum.
    /// </summary>
    private const double MaxMemoryWaitFraction = 0.9;

    internal Task<OperationResult> ExecuteAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        BeginsWithQuorumRead(operation.Operation)
            ? ExecuteAsync(operation, recordSizeBytes: 0, cancellationToken)
            : MeasureAndExecuteAsync(operation, cancellationToken);

    private static bool BeginsWithQuorumRead(KeyOperation operation) =>
        !operation.IsLinearizable && (operation is not WriteKey write || write.Expected != Condition.None);

    private async Task<OperationResult> MeasureAndExecuteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        Task<OperationResult> result;

        // Keep the batch's outgoing peer requests buffered while this operation reads its record's size from disk, so that its own requests
        // can join the same messages.
        using (operation.Bundler?.BeginBuffering())
        {
            var recordSizeBytes = await EstimateSizeAsync(operation);
            result = ExecuteAsync(operation, recordSizeBytes, cancellationToken);
        }

        return await result;
    }

    private async Task<OperationResult> ExecuteAsync(RunningOperation operation, long recordSizeBytes, CancellationToken cancellationToken)
    {
        var copies = operation.PreferenceList.ReplicaIds.Length;

        // Retry the operation with a larger memory reservation whenever its record did not fit. The loop terminates, because each attempt
        // reserves more than the previous one, and waits only until the deadline.
        while (operation.BatchResponseSlot is not { IsBeyondResponseLimit: true })
        {
            ByteBudget.Lease? lease = null;
            if (!memory.IsTooSmallToReserve(recordSizeBytes))
            {
                var until = Deadline.After(operation.Deadline.Remaining(node.Time) * MaxMemoryWaitFraction, node.Time);
                lease = await memory.CoordinatorMemoryBudget.ReserveAsync(recordSizeBytes * copies, until);
                if (lease is null)
                {
                    return CreateNotExecutedResult(OperationStatus.Overloaded);
                }
            }

            using var reservation = new RecordReservation(memory, lease, copies, operation.BatchResponseSlot);
            if (reservation.IsRecordNoLongerNeeded)
            {
                break;
            }

            var result = await operations.ExecuteAsync(operation with { Reservation = reservation }, cancellationToken);
            if (reservation.SizeBytesToReserveOnRetry is not { } largerSizeBytes)
            {
                return result;
            }

            recordSizeBytes = largerSizeBytes;
        }

        return CreateNotExecutedResult(OperationStatus.LeftOut);
    }

    /// <summary>Returns the size of the local record, or the assumed size if the disk is too slow to report it.</summary>
    private async ValueTask<long> EstimateSizeAsync(RunningOperation operation)
    {
        var until = operation.Deadline.Min(Deadline.After(TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs), node.Time));
        var measuring = ReadLocalRecordSizeAsync(operation, until);
        if (measuring.IsCompleted)
        {
            return await measuring;
        }

        var size = measuring.AsTask();
        var measured = new ResponseSignal(node.TimeoutTimer);
        measured.RaiseOnCompletion(size);
        if (!size.IsCompleted)
        {
            await measured.WaitAsync(until);
        }

        return size.IsCompleted ? await size : BulkMemory.AssumedRecordSizeBytes;
    }

    private async ValueTask<long> ReadLocalRecordSizeAsync(RunningOperation operation, Deadline until)
    {
        using var lease = await memory.ReadsBudget.ReserveAsync(BulkMemory.AssumedRecordSizeBytes, until);
        if (lease is null || operation.BatchResponseSlot is { IsBeyondResponseLimit: true })
        {
            return BulkMemory.AssumedRecordSizeBytes;
        }

        try
        {
            var stored = await records.ReadAsync(operation.Key, CancellationToken.None);
            var sizeBytes = stored?.Versions.ValuesSizeBytes ?? 0;
            if (!memory.IsTooSmallToReserve(sizeBytes))
            {
                operation.BatchResponseSlot?.ReportExpectedSize(sizeBytes);
            }

            return sizeBytes;
        }
        catch (StoreException)
        {
            // The record's size could not be read, so assume a default size. The operation will hit the same store error when it runs, and
            // will then repair the record or report the failure.
            return BulkMemory.AssumedRecordSizeBytes;
        }
    }

    private OperationResult CreateNotExecutedResult(OperationStatus status) => new(status, node.SelfId) { HadNoEffect = true };
}
