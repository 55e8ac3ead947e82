using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Carries out the operations of a batch side by side. Each goes the way of any other operation, by <see cref="OperationRouter"/>, and fails alone; what
/// several of them ask of the same node <see cref="RequestBundler"/> sends in one message.
/// </summary>
internal sealed class BatchOperations(NodeContext node, OperationRouter router, ReplicaClient replicas)
{
    internal async Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        IReadOnlyList<KeyOperation> operations, long maxReadSizeBytes, Deadline deadline, CancellationToken cancellationToken)
    {
        var maxRunning = node.Options.Capacity.ConcurrentBatchOperations;
        var results = new OperationResult[operations.Count];
        var running = new List<(int Place, Task<OperationResult> Result)>(Math.Min(operations.Count, maxRunning));
        var readSizeBytes = 0L;
        for (var next = 0; next < results.Length; running.Clear())
        {
            // 1. Begin some: fewer when their values are large.
            var bundler = replicas.NewBundler();
            using (bundler.Hold())
            {
                for (; next < results.Length && running.Count < maxRunning && bundler.ReadSizeBytes <= maxReadSizeBytes; next++)
                {
                    if (NotBegun(operations[next], readSizeBytes > maxReadSizeBytes, deadline) is { } status)
                    {
                        results[next] = new OperationResult(status, node.SelfId) { HasChangedNothing = true };
                    }
                    else
                    {
                        running.Add((next, ExecuteAsync(operations[next], bundler, deadline, cancellationToken)));
                    }
                }
            }

            // 2. Wait for all of them, also when the client has gone: none may go on unseen.
            foreach (var (place, result) in running)
            {
                results[place] = await result;
                readSizeBytes += results[place].Versions.ValuesSizeBytes;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }

        return results;
    }

    /// <summary>Why an operation is not begun any more; null when it is.</summary>
    private OperationStatus? NotBegun(KeyOperation operation, bool isFull, Deadline deadline) =>
        isFull && operation is ReadKey ? OperationStatus.LeftOut
        : deadline.HasPassed(node.Time) ? OperationStatus.Overloaded
        : null;

    private async Task<OperationResult> ExecuteAsync(KeyOperation operation, RequestBundler bundler, Deadline deadline, CancellationToken cancellationToken)
    {
        try
        {
            return await router.ExecuteAsync(operation, bundler, deadline, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            return new OperationResult(OperationStatus.Failed, node.SelfId);
        }
        catch (Exception failure)
        {
            node.Logger.LogError(failure, "An operation of a batch failed, on key {KeyHash}", operation.Key.HashText);
            return new OperationResult(OperationStatus.Failed, node.SelfId);
        }
    }
}
