using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Holds an operation back until a backup's pause has ended, and until a large record has a reservation in
/// <see cref="RecordMemory.Operations"/>. The first attempt assumes a small record, and stops with <see cref="NeedsMemory"/> before it
/// changes anything if that is wrong. An operation that begins with a quorum read learns the size from the replicas. Any other one looks
/// up the local record.
/// </summary>
internal sealed class OperationGate(
    NodeContext node, KeyOperationCoordinator operations, LocalReplica local, RecordMemory memory, WriteGate gate, WriteChains chains)
{
    /// <summary>The size that is assumed if the disk is too slow to report the real one: the default limit of a value.</summary>
    internal const int AssumedRecordSizeBytes = 1024 * 1024;

    internal Task<AttemptResult> CoordinateAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        operation.Operation is WriteKey { Link: { } link }
            ? PassInChainAsync(operation, link, cancellationToken)
            : PassAsync(operation, cancellationToken);

    private Task<AttemptResult> PassInChainAsync(RunningOperation operation, WriteLink link, CancellationToken cancellationToken) =>
        chains.TrackAsync(link, () => PassAsync(operation, cancellationToken));

    private Task<AttemptResult> PassAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        // A parked write must hold no memory, because the commits for which the pause waits may need it.
        var passing = gate.PassAsync(operation.Operation, operation.Deadline);
        return passing.IsCompleted ? StartAsync(operation, cancellationToken) : StartAfterAsync(passing, operation, cancellationToken);
    }

    private async Task<AttemptResult> StartAfterAsync(Task passing, RunningOperation operation, CancellationToken cancellationToken)
    {
        await passing;
        return await StartAsync(operation, cancellationToken);
    }

    private Task<AttemptResult> StartAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var sizeBytes = Math.Max(operation.RecordSizeBytes, operation.Operation.ValuesSizeBytes);
        return sizeBytes > memory.SmallSizeBytes
            ? ReserveAndExecuteAsync(operation, sizeBytes, cancellationToken)
            : ExecuteAsync(operation, cancellationToken);
    }

    private static bool BeginsWithQuorumRead(KeyOperation operation) =>
        !operation.IsLinearizable && (operation is not WriteKey write || write.Expected != Condition.None);

    private async Task<AttemptResult> ReserveAndExecuteAsync(
        RunningOperation operation, long sizeBytesPerReplica, CancellationToken cancellationToken)
    {
        using var lease = memory.Operations.CreateLease();
        var isReserved = await memory.ReserveCopiesAsync(
            lease, sizeBytesPerReplica, operation.ReplicaCount, operation.Operation.IsLinearizable, operation.Deadline);
        return isReserved
            ? await ExecuteAsync(operation with { Memory = lease }, cancellationToken)
            : OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
    }

    private Task<AttemptResult> ExecuteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        if (operation.RecordSizeBytes > 0 || BeginsWithQuorumRead(operation.Operation)
            || operation.Operation is TransactionStep { IsExemptFromMemoryLimit: true })
        {
            return operations.ExecuteAsync(operation, cancellationToken);
        }

        var measuring = local.ReadSizeAsync(operation.Key, operation.Operation.IsLinearizable);
        return measuring.IsCompletedSuccessfully
            ? ExecuteIfSmallAsync(operation, measuring.Result, cancellationToken)
            : MeasureAndExecuteAsync(operation, measuring.AsTask(), cancellationToken);
    }

    private async Task<AttemptResult> MeasureAndExecuteAsync(
        RunningOperation operation, Task<int> measuring, CancellationToken cancellationToken)
    {
        Task<AttemptResult> result;

        // Keep the batch's outgoing peer requests buffered during the lookup, so that this operation's requests can join the same messages.
        using (operation.Bundler?.BeginBuffering())
        {
            var timeout = TimeSpan.FromMilliseconds(node.Options.MaxHedgeDelayMs);
            await ResponseSignal.WaitForAsync(measuring, operation.Deadline.Min(Deadline.After(timeout, node.Time)), node.TimeoutTimer);
            result = ExecuteIfSmallAsync(operation, measuring.IsCompleted ? await measuring : AssumedRecordSizeBytes, cancellationToken);
        }

        return await result;
    }

    private Task<AttemptResult> ExecuteIfSmallAsync(RunningOperation operation, int sizeBytes, CancellationToken cancellationToken) =>
        sizeBytes > memory.SmallSizeBytes
            ? Task.FromResult<AttemptResult>(new NeedsMemory(sizeBytes))
            : operations.ExecuteAsync(operation, cancellationToken);
}
