using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Executes the operations of a batch concurrently, in groups. Each goes through <see cref="OperationRouter"/> like a single operation, and
/// fails independently. A <see cref="RequestBundler"/> combines the peer requests that a group sends to the same node into one message.
/// </summary>
internal sealed class BatchExecutor(NodeContext node, OperationRouter router, ReplicaClient replicas)
{
    internal async Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        IReadOnlyList<KeyOperation> operations, long maxSizeBytes, MemoryLease? response, Deadline deadline,
        CancellationToken cancellationToken)
    {
        var groupSize = node.Options.Capacity.ConcurrentBatchOperations;
        var results = new BatchResults(operations, maxSizeBytes, response, deadline);
        var running = new List<Task>(Math.Min(operations.Count, groupSize));
        for (var first = 0; first < operations.Count; first += groupSize)
        {
            var bundler = replicas.NewBundler();
            using (bundler.BeginBuffering())
            {
                for (var i = first; i < Math.Min(first + groupSize, operations.Count); i++)
                {
                    running.Add(ExecuteAsync(i, results, bundler, deadline, cancellationToken));
                }
            }

            // Wait for all operations that have been started, even if the client has disconnected, so that no operation outlives its
            // request.
            await Task.WhenAll(running);
            running.Clear();
            cancellationToken.ThrowIfCancellationRequested();
        }

        return await results.CompleteAsync();
    }

    /// <summary>
    /// Executes one operation of a batch, and stores its result in the batch's results. The result is not returned, because the completed
    /// task would then keep values in memory that were dropped for not fitting in the response.
    /// </summary>
    private async Task ExecuteAsync(int index, BatchResults results, RequestBundler bundler, Deadline deadline, CancellationToken aborted)
    {
        if (GetStatusIfSkipped(results, index, deadline) is { } status)
        {
            results.Set(index, OperationResult.NotExecuted(status, node.SelfId));
            return;
        }

        try
        {
            results.Set(index, await router.ExecuteInBatchAsync(results, index, bundler, deadline, aborted));
        }
        catch (OperationCanceledException)
        {
            results.Set(index, new OperationResult(OperationStatus.Failed, node.SelfId, OperationEffect.Unknown));
        }
        catch (Exception failure)
        {
            node.Logger.LogError(failure, "An operation of a batch failed, on key {KeyHash}", results.Operations[index].Key.HashText);
            results.Set(index, new OperationResult(OperationStatus.Failed, node.SelfId, OperationEffect.Unknown));
        }
    }

    /// <summary>Returns the status with which an operation of a batch ends without being started; null if it should run.</summary>
    private OperationStatus? GetStatusIfSkipped(BatchResults results, int index, Deadline deadline)
    {
        if (results.IsLeftOut(index))
        {
            return OperationStatus.LeftOut;
        }

        return deadline.HasPassed(node.Time) ? OperationStatus.Overloaded : null;
    }
}
