using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Coordinates an operation on this node, and loads or writes a large record only with a reservation in
/// <see cref="RecordMemory.Operations"/>. The first attempt assumes a small record, and stops with
/// <see cref="OperationResult.SizeBytesToReserve"/> before it changes anything if that is wrong. An operation that begins with a quorum
/// read learns the size from the replicas. Any other one looks up the local record.
/// </summary>
internal sealed class LocalCoordinator(NodeContext node, KeyOperationCoordinator operations, LocalReplica local, RecordMemory memory)
{
    /// <summary>The size that is assumed if the disk is too slow to report the real one: that of the largest value.</summary>
    internal const int AssumedRecordSizeBytes = 1024 * 1024;

    internal Task<OperationResult> CoordinateAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var sizeBytes = Math.Max(operation.RecordSizeBytes, operation.Operation.ValuesSizeBytes);
        return sizeBytes > memory.SmallSizeBytes
            ? ExecuteLargeAsync(operation, sizeBytes, cancellationToken)
            : ExecuteAsync(operation, cancellationToken);
    }

    /// <summary>Creates the result of an operation that failed, with this node as its coordinator.</summary>
    internal OperationResult CreateFailureResult(RunningOperation operation, OperationStatus status) => new(status, node.SelfId)
    {
        RequiredResponses = operation.WriteQuorum,
        ReplicaCount = operation.PreferenceList.ReplicaIds.Length,
    };

    private static bool BeginsWithQuorumRead(KeyOperation operation) =>
        !operation.IsLinearizable && (operation is not WriteKey write || write.Expected != Condition.None);

    /// <summary>Holds no memory while a transaction locks the key, because that transaction may need the memory to finish.</summary>
    private async Task<OperationResult> ExecuteLargeAsync(
        RunningOperation operation, long sizeBytesPerReplica, CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await ReserveAndExecuteAsync(operation, sizeBytesPerReplica, cancellationToken);
            if (result.BlockedUntil is not { } unblocked)
            {
                return result;
            }

            await ResponseSignal.WaitForAsync(unblocked, operation.Deadline, node.TimeoutTimer);
            if (operation.Deadline.HasPassed(node.Time))
            {
                return result with { BlockedUntil = null };
            }
        }
    }

    private async Task<OperationResult> ReserveAndExecuteAsync(
        RunningOperation operation, long sizeBytesPerReplica, CancellationToken cancellationToken)
    {
        using var lease = memory.Operations.CreateLease();
        var isReserved = await lease.GrowToAsync(sizeBytesPerReplica * operation.PreferenceList.ReplicaIds.Length, operation.Deadline);
        return isReserved
            ? await ExecuteAsync(operation with { Memory = lease }, cancellationToken)
            : OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
    }

    private Task<OperationResult> ExecuteAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        operation.RecordSizeBytes > 0 || BeginsWithQuorumRead(operation.Operation)
            || operation.Operation is TransactionStep { IsExemptFromMemoryLimit: true }
            ? operations.ExecuteAsync(operation, cancellationToken)
            : ExecuteIfSmallAsync(operation, cancellationToken);

    private async Task<OperationResult> ExecuteIfSmallAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        Task<OperationResult> result;

        // Keep the batch's outgoing peer requests buffered during the lookup, so that this operation's requests can join the same messages.
        using (operation.Bundler?.BeginBuffering())
        {
            var sizeBytes = await EstimateSizeAsync(operation);
            if (sizeBytes > memory.SmallSizeBytes)
            {
                return OperationResult.NeedsMemory(sizeBytes, node.SelfId);
            }

            result = operations.ExecuteAsync(operation, cancellationToken);
        }

        return await result;
    }

    private async ValueTask<int> EstimateSizeAsync(RunningOperation operation)
    {
        var measuring = local.ReadSizeAsync(operation.Key, operation.Operation.IsLinearizable);
        if (measuring.IsCompleted)
        {
            return await measuring;
        }

        var size = measuring.AsTask();
        var timeout = TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs);
        await ResponseSignal.WaitForAsync(size, operation.Deadline.Min(Deadline.After(timeout, node.Time)), node.TimeoutTimer);
        return size.IsCompleted ? await size : AssumedRecordSizeBytes;
    }
}
