using System.Net;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Transactions;

/// <summary>Sends transactions. Unlike a batch, a transaction is never split, and is retried as a whole.</summary>
internal sealed class TransactionSender(KeyConnection store, JsonSerializerOptions json, TimeProvider time)
{
    /// <inheritdoc cref="KeyRequest.Deadline"/>
    internal DateTimeOffset? Deadline { get; init; }

    /// <inheritdoc cref="KeyTransaction.IdempotencyKey"/>
    internal string? IdempotencyKey { get; init; }

    private ValueJson Values => ValueJson.For(json);

    internal async Task<TransactionResult> CommitAsync(KeyTransaction transaction, CancellationToken cancellationToken)
    {
        using var rejection = await SendAsync(transaction.BatchOperations, transaction.Quorum, cancellationToken).ConfigureAwait(false);
        return rejection is null ? new() : ToResult(rejection, transaction.Operations, rejection.RejectedOperationIndex!.Value);
    }

    /// <summary>Runs a read-modify-write loop with optimistic concurrency control.</summary>
    internal async Task<TransactionResult> UpdateAsync(
        IReadOnlyList<string> keys, Func<KeySnapshot, KeyTransaction, Task> update, int maxTries, CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            // Queue each attempt, and not the whole update, so that the delay after a conflict with another process holds up no caller.
            var result = await store.UpdateQueue
                .RunAsync(keys, turn => AttemptAsync(keys, update, turn, cancellationToken), cancellationToken).ConfigureAwait(false);
            if (result is not null)
            {
                return result;
            }

            await KeyUpdate.BackOffAfterConflictAsync(tries, maxTries, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>The response if an operation has rejected the transaction; null if it has committed.</returns>
    private async Task<KeyResponse?> SendAsync(IReadOnlyList<BatchOperation> operations, int? quorum, CancellationToken cancellationToken)
    {
        if (operations.Count == 0)
        {
            return null;
        }

        List<KeyRequest> requests = [.. operations.Select(operation => operation.CreateRequest(Values))];
        try
        {
            var request = Combine(requests, quorum);
            ThrowIfTooLarge(request.BatchJson!.Length);
            var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.RejectedOperationIndex is >= 0 and var index && index < requests.Count)
            {
                FailAll(operations, response.ToException());
                return response;
            }

            using (response)
            {
                foreach (var (operation, result) in operations.Zip(response.ReadBatchResults(requests)))
                {
                    operation.ApplyResponse(result, json);
                }
            }

            return null;
        }
        catch (DaprDynamoException failure)
        {
            FailAll(operations, failure);
            throw;
        }
    }

    /// <returns>Null if a key has changed since it was read.</returns>
    private async Task<TransactionResult?> AttemptAsync(
        IReadOnlyList<string> keys,
        Func<KeySnapshot, KeyTransaction, Task> update,
        UpdateQueue.Turn turn,
        CancellationToken cancellationToken)
    {
        var reads = await ReadAsync(keys, cancellationToken).ConfigureAwait(false);
        var snapshot = new KeySnapshot(reads, json);
        var writes = new KeyTransaction { Read = snapshot };
        await update(snapshot, writes).ConfigureAwait(false);
        var operations = writes.Operations;

        // Transactions that only read a shared key, such as a configuration, do not conflict, and must not run one at a time.
        var writtenKeys = operations.Where(static operation => operation.IsWrite).Select(static operation => operation.Key);
        turn.StartWaiting(keys.Except(writtenKeys, StringComparer.Ordinal));
        if (writes.Count == 0)
        {
            return new();
        }

        // The checks come first, so that they see the keys before the caller's writes.
        var checks = new KeyTransaction();
        foreach (var key in keys)
        {
            checks.Check(key, reads[key].ETag);
        }

        using var rejection = await SendAsync([.. checks.BatchOperations, .. writes.BatchOperations], writes.Quorum, cancellationToken)
            .ConfigureAwait(false);
        if (rejection is null)
        {
            return new();
        }

        // The store names only one unmet condition. The caller's may have failed because it was computed from outdated values.
        var index = rejection.RejectedOperationIndex!.Value - checks.Count;
        var isConflict = index < 0 || !(await CommitAsync(checks, cancellationToken).ConfigureAwait(false)).Committed;
        return isConflict ? null : ToResult(rejection, operations, index);
    }

    /// <exception cref="DaprDynamoException">The operation was rejected although it has no such condition.</exception>
    private TransactionResult ToResult(KeyResponse rejection, IReadOnlyList<TransactionOperation> operations, int index)
    {
        var operation = operations[index];
        var patch = operation switch
        {
            { Kind: TransactionOperationKind.Patch, Value: KeyPatch sent } => sent.ToResult(rejection, operation.PatchOptions, json),
            { Kind: TransactionOperationKind.Overwrite } => throw rejection.ToException(),
            _ => null,
        };
        return new() { RejectedIndex = index, RejectedKey = operation.Key, Reason = patch?.Reason, PatchOperation = patch?.PatchOperation };
    }

    private async Task<Dictionary<string, Versioned<RawJson>>> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var transaction = new KeyTransaction();
        var reads = keys.ToDictionary(static key => key, transaction.GetRaw, StringComparer.Ordinal);
        await CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
        return reads.ToDictionary(static read => read.Key, static read => read.Value.Result, StringComparer.Ordinal);
    }

    private KeyRequest Combine(List<KeyRequest> requests, int? quorum)
    {
        var batch = new KeyBatchRequest { Atomic = true, Operations = requests.ConvertAll(static request => request.ToBatchOperation()) };
        return new(HttpMethod.Post, AnchorOf(requests), Quorum: null)
        {
            MultiKeyPathAndQuery =
                quorum is null ? KeyApi.Path : FormattableString.Invariant($"{KeyApi.Path}?{KeyApi.QuorumParameter}={quorum}"),
            Batch = batch,
            BatchJson = JsonSerializer.SerializeToUtf8Bytes(batch, ApiJson.Context.KeyBatchRequest),
            IsReadOnlyDespiteMethod = requests.TrueForAll(static request => request.IsReadOnly),
            WrittenKeys = [.. requests.Where(static request => !request.IsReadOnly).Select(static request => request.Key).Distinct()],
            Deadline = Deadline,
            IdempotencyKey = IdempotencyKey,
        };
    }

    /// <summary>Returns the key that will store the outcome. A request to its first replica saves three forwarded steps.</summary>
    private static string AnchorOf(List<KeyRequest> requests) =>
        (requests.Find(static request => request.IfMatch is not null || request.IfNoneMatch is not null) ?? requests[0]).Key;

    /// <summary>A node closes the connection during an oversized upload, which would leave the outcome unknown.</summary>
    private void ThrowIfTooLarge(int sizeBytes)
    {
        var maxSizeBytes = store.Sender.ExtendsLimits ? KeyApi.MaxExtendedBodySizeBytes : KeyApi.MaxBatchSizeBytes;
        if (sizeBytes > maxSizeBytes)
        {
            throw new DaprDynamoRequestException(
                $"The transaction is too large: it has {sizeBytes} bytes as JSON, and the limit is {maxSizeBytes / (1024 * 1024)} MiB.",
                HttpStatusCode.RequestEntityTooLarge)
            {
                ProblemType = ProblemTypes.TooLarge,
            };
        }
    }

    private static void FailAll(IReadOnlyList<BatchOperation> operations, DaprDynamoException failure)
    {
        foreach (var operation in operations)
        {
            operation.Fail(failure);
        }
    }
}
