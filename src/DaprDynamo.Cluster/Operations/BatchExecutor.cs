using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Executes the operations of a batch concurrently, in groups. Each goes through <see cref="OperationRouter"/> like a single operation, and
/// fails independently. A <see cref="RequestBundler"/> combines the peer requests that a group sends to the same node into one message.
/// Reads first get the chance of a <see cref="BulkRead"/>. <see cref="BatchOrder"/> orders the writes to each key.
/// </summary>
internal sealed class BatchExecutor(
    NodeContext node, OperationRouter router, ReplicaClient replicas, RingEpochTracker epochs, BulkReadServices bulkReads)
{
    private ulong _lastChainId = node.Clock.ProcessRunId;

    internal async Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        IReadOnlyList<KeyOperation> operations, long maxSizeBytes, MemoryLease? response, Deadline deadline,
        CancellationToken cancellationToken, Action<int>? onEnded = null)
    {
        var groupSize = node.Options.Capacity.ConcurrentBatchOperations;
        var results = new BatchResults(operations, maxSizeBytes, response, deadline) { OnEnded = onEnded };
        if (operations.Any(static operation => operation is ReadKey))
        {
            await ReadInBulkAsync(results, deadline, isStrong: false);
            await ReadInBulkAsync(results, deadline, isStrong: true);
        }

        var order = new BatchOrder(node, results, NewChainId);
        var running = new List<Task>(Math.Min(operations.Count, groupSize));
        for (var first = 0; first < operations.Count; first += groupSize)
        {
            while (order.NextWave(first, Math.Min(first + groupSize, operations.Count)) is { Count: > 0 } wave)
            {
                var bundler = replicas.NewBundler();
                using (bundler.BeginBuffering())
                {
                    foreach (var (index, link) in wave)
                    {
                        running.Add(ExecuteAsync(index, link, results, bundler, deadline, cancellationToken));
                    }
                }

                // Wait for all operations that have been started, even if the client has disconnected, so that no operation outlives its
                // request.
                await Task.WhenAll(running);
                running.Clear();
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return await results.CompleteAsync();
    }

    private ulong NewChainId() => Interlocked.Increment(ref _lastChainId);

    private async ValueTask ReadInBulkAsync(BatchResults results, Deadline deadline, bool isStrong)
    {
        var capacity = node.Options.Capacity;
        List<int> indexes =
            [.. Enumerable.Range(0, results.Operations.Count).Where(index => BulkRead.CanServe(results.Operations[index], isStrong))];
        if (indexes.Count < (isStrong ? capacity.MinBulkStrongReads : 2))
        {
            return;
        }

        // Read in chunks, so that a message to a replica has no more requests than one that a proposer or a group would send.
        foreach (var chunk in indexes.Chunk((isStrong ? 2 : 1) * capacity.ConcurrentBatchOperations))
        {
            using var lease = epochs.AcquireViewLease();
            if (!router.MayServe(lease.View) || lease.View.Ring.IsChanging)
            {
                return;
            }

            var isInTime = await new BulkRead(bulkReads, lease.View, results, deadline, isStrong).RunAsync(chunk);
            if (!isInTime)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Executes one operation of a batch, and stores its result in the batch's results. The result is not returned, because the completed
    /// task would then keep values in memory that were dropped for not fitting in the response.
    /// </summary>
    private async Task ExecuteAsync(
        int index, WriteLink? link, BatchResults results, RequestBundler bundler, Deadline deadline, CancellationToken aborted)
    {
        if (GetStatusIfSkipped(results, index, deadline) is { } status)
        {
            results.Set(index, OperationResult.NotExecuted(status, node.SelfId));
            return;
        }

        try
        {
            var result = await router.ExecuteInBatchAsync(results, index, link, bundler, deadline, aborted);

            // A write that could not follow its predecessor has had no effect, and is left to the next wave.
            var isDeferred = link is { Position: > 0 } && result.Status == OperationStatus.StillQueued;
            if (!isDeferred)
            {
                results.Set(index, result);
            }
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
