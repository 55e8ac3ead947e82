using System.Net;
using System.Text.Json;
using DaprDynamo.Client.Http;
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

    private ValueWriter Values => new(json, store.Log);

    internal async Task<TransactionResult> SendAsync(
        IReadOnlyList<BatchOperation> operations, int? quorum, CancellationToken cancellationToken)
    {
        if (operations.Count == 0)
        {
            return new();
        }

        List<KeyRequest> requests = [.. operations.Select(operation => operation.CreateRequest(Values))];
        try
        {
            var request = Combine(requests, quorum);
            ThrowIfTooLarge(request.BatchJson!.Length);
            using var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.RejectedOperationIndex is >= 0 and var index && index < requests.Count)
            {
                FailAll(operations, response.ToException());
                var patch = requests[index].IsPatch ? response.ToPatchResult(json) : null;
                return new()
                {
                    RejectedIndex = index,
                    RejectedKey = requests[index].Key,
                    Reason = patch?.Reason,
                    PatchOperation = patch?.PatchOperation,
                };
            }

            foreach (var (operation, result) in operations.Zip(response.ReadBatchResults(requests)))
            {
                operation.ApplyResponse(result, json);
            }

            return new();
        }
        catch (DaprDynamoException failure)
        {
            FailAll(operations, failure);
            throw;
        }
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

            if (tries == maxTries)
            {
                throw KeyUpdate.CreateConflictException(tries);
            }

            await Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken).ConfigureAwait(false);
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
        var writes = new KeyTransaction();
        await update(snapshot, writes).ConfigureAwait(false);
        var operations = writes.Operations;

        // Transactions that only read a shared key, such as a configuration, do not conflict, and must not run one at a time.
        turn.StartWaiting(keys.Except(operations.Where(IsWrite).Select(static operation => operation.Key), StringComparer.Ordinal));
        if (writes.Count == 0)
        {
            return new();
        }

        RewriteCheck.Check(snapshot, operations, Values);

        // The checks come first, so that they see the keys before the caller's writes.
        var checks = new KeyTransaction();
        foreach (var key in keys)
        {
            checks.Check(key, reads[key].ETag);
        }

        var result = await SendAsync([.. checks.BatchOperations, .. writes.BatchOperations], writes.Quorum, cancellationToken)
            .ConfigureAwait(false);
        var isConflict = await IsConflictAsync(result, checks, cancellationToken).ConfigureAwait(false);
        return isConflict ? null : result with { RejectedIndex = result.RejectedIndex - checks.Count };

        static bool IsWrite(TransactionOperation operation) =>
            operation.Kind is not (TransactionOperationKind.Get or TransactionOperationKind.Check);
    }

    private async Task<bool> IsConflictAsync(TransactionResult result, KeyTransaction checks, CancellationToken cancellationToken)
    {
        if (result.Committed || result.RejectedIndex < checks.Count)
        {
            return !result.Committed;
        }

        // The store names only one unmet condition. The caller's may have failed because it was computed from outdated values.
        var checksAlone = await SendAsync(checks.BatchOperations, quorum: null, cancellationToken).ConfigureAwait(false);
        return !checksAlone.Committed;
    }

    private async Task<Dictionary<string, Versioned<RawJson>>> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        var transaction = new KeyTransaction();
        var reads = keys.ToDictionary(static key => key, transaction.GetRaw, StringComparer.Ordinal);
        await SendAsync(transaction.BatchOperations, quorum: null, cancellationToken).ConfigureAwait(false);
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
