using System.Net;
using System.Text.Json;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Batches;

/// <summary>
/// Sends the operations of one batch in as few requests as the store's limits allow. If a response is too full to hold an operation's
/// result, the operation is sent again. If the outcome of a linearizable write is unknown, the write is retried with the same idempotency
/// key.
/// </summary>
internal sealed class BatchSender(KeyConnection store, JsonSerializerOptions json, TimeProvider time)
{
    private const int MaxRetries = 5;

    // Limits the extra load on a cluster that is already rejecting operations, and the memory for the responses.
    private const int MaxConcurrentSingleRequests = 32;

    // An upper bound for the size of the JSON that encloses the list of operations in a batch request.
    private const int EnvelopeSizeBytes = 32;

    private readonly string _idempotencyKey = Guid.NewGuid().ToString("N");

    /// <summary>Whether a read or linearizable write that a node rejects without effect is resent as a single request.</summary>
    internal bool RetriesRejectedOperations { get; init; }

    /// <inheritdoc cref="KeyRequest.Deadline"/>
    internal DateTimeOffset? Deadline { get; init; }

    private ValueJson Values => ValueJson.For(json);

    /// <summary>Sends reads and linearizable writes as single requests, and stops soon after a failure.</summary>
    internal Task SendIndividuallyAsync(IReadOnlyList<BatchOperation> operations, CancellationToken cancellationToken) =>
        SendIndividuallyAsync([.. operations.Select(operation => (operation, CreateRequest(operation)))], cancellationToken);

    internal async Task SendAsync(IReadOnlyList<BatchOperation> operations, CancellationToken cancellationToken)
    {
        var all = CreatePendingOperations(operations);
        try
        {
            await SendInRoundsAsync(all, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            AbandonUnknownWrites(all);
        }
    }

    /// <summary>
    /// Makes later calls wait for the writes whose own outcome is unknown, although their batch got a response. This is done last, because
    /// the batch's retries must not wait for the attempts that they repeat.
    /// </summary>
    private void AbandonUnknownWrites(List<PendingOperation> all)
    {
        var unknown = all.FindAll(static pending => pending.LimitOfUnknownAttempt is not null);
        if (unknown.Count > 0)
        {
            var wait = unknown.Max(static pending => pending.LimitOfUnknownAttempt!.TimeUntilSettled);
            var keys = unknown.ConvertAll(static pending => pending.Request.Key);
            store.AbandonedWrites.Add(new(keys), Task.Delay(wait, store.AbandonedWrites.Time));
        }
    }

    private async Task SendInRoundsAsync(List<PendingOperation> remaining, CancellationToken cancellationToken)
    {
        var rejected = new List<PendingOperation>();
        var retries = 0;
        while (remaining.Count > 0)
        {
            var round = new Round(mayRetry: retries < MaxRetries);
            var chunks = SplitIntoChunks(remaining).Select(chunk => HoldBackOvertakingWrites(chunk, round));
            foreach (var chunk in chunks.Where(static chunk => chunk.Count > 0))
            {
                var results = await SendChunkAsync(chunk, cancellationToken).ConfigureAwait(false);
                foreach (var (pending, result) in chunk.Zip(results))
                {
                    ApplyResult(pending, result, round);
                }
            }

            remaining = round.OperationsToResend;
            rejected.AddRange(round.RejectedOperations);
            if (round.NeedsBackoff)
            {
                retries++;
                await Task.Delay(Backoff.DelayAfterAttempts(retries), time, cancellationToken).ConfigureAwait(false);
            }
        }

        if (RetriesRejectedOperations)
        {
            await SendIndividuallyAsync(rejected.ConvertAll(static pending => (pending.Operation, pending.Request)), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A node orders only the writes of one request. A write whose predecessor has no definite result from an earlier request therefore
    /// waits for that one's retry, or fails with it.
    /// </summary>
    /// <returns>The operations that may be sent.</returns>
    private static List<PendingOperation> HoldBackOvertakingWrites(IReadOnlyList<PendingOperation> chunk, Round round)
    {
        var sendable = new List<PendingOperation>(chunk.Count);
        foreach (var pending in chunk)
        {
            if (pending.EarlierWrite is not { IsDecided: false } earlier || sendable.Contains(earlier))
            {
                sendable.Add(pending);
            }
            else if (round.OperationsToResend.Contains(earlier))
            {
                round.OperationsToResend.Add(pending);
            }
            else
            {
                pending.Operation.Fail(pending.FailureWithUnknownOutcome ?? CreateNotStartedException());
            }
        }

        return sendable;
    }

    private static DaprDynamoUnavailableException CreateNotStartedException() =>
        new("The write was not sent, because an earlier write to its key has failed.")
        {
            WasNeverSent = true,
            ProblemType = ProblemTypes.NotStarted,
        };

    /// <summary>Whether an operation failed without effect, for a reason that another node or a later attempt may not have.</summary>
    private static bool IsTemporaryRejection(KeyRequest request, KeyResponse result) =>
        (request.IsReadOnly || request.IsLinearizableWrite)
        && result is { Status: >= HttpStatusCode.InternalServerError, IsOutcomeUnknown: false }
        && result.ProblemType != ProblemTypes.NotSupportedYet;

    /// <summary>Splits the operations into chunks that each fit into one request.</summary>
    private static IEnumerable<IReadOnlyList<PendingOperation>> SplitIntoChunks(IReadOnlyList<PendingOperation> all)
    {
        var chunk = new List<PendingOperation>();
        var sizeBytes = EnvelopeSizeBytes;
        foreach (var pending in all)
        {
            var isFull = chunk.Count == KeyApi.MaxBatchOperations || sizeBytes + pending.MaxSizeBytes > KeyApi.MaxBatchSizeBytes;
            if (isFull && chunk.Count > 0)
            {
                yield return chunk;
                chunk = [];
                sizeBytes = EnvelopeSizeBytes;
            }

            chunk.Add(pending);
            sizeBytes += pending.MaxSizeBytes;
        }

        if (chunk.Count > 0)
        {
            yield return chunk;
        }
    }

    /// <summary>Completes a batch operation with the result that the node returned, or queues the operation to be resent.</summary>
    private void ApplyResult(PendingOperation pending, KeyResponse result, Round round)
    {
        // The outcome is unknown if this attempt or an earlier one may have been applied, and no attempt has returned a result. A rejected
        // retry does not prove that the earlier attempt was not applied.
        var isUnknown = result.Verdict.Kind != VerdictKind.Result
            && (pending.FailureWithUnknownOutcome is not null || result.IsOutcomeUnknown);
        pending.IsDecided = !isUnknown && result.Status < HttpStatusCode.InternalServerError;
        var awaitsEarlierWrite = result.ProblemType == ProblemTypes.NotStarted && round.OperationsToResend.Contains(pending.EarlierWrite!);
        if (result.IsOmittedFromBatch || awaitsEarlierWrite)
        {
            round.OperationsToResend.Add(pending);
        }
        else if (!isUnknown && result.ProblemType == ProblemTypes.TooLate && !pending.WasTooLate)
        {
            pending.WasTooLate = true;
            round.OperationsToResend.Add(pending);
        }
        else if (isUnknown && pending.Request is { IsLinearizableWrite: true, SkipsReceipt: false } && round.MayRetry)
        {
            // Mark the operation as failed with an unknown outcome before retrying it. Only a retry that returns a definite result replaces
            // this failure.
            pending.FailureWithUnknownOutcome ??= result.ToException();
            pending.Operation.Fail(pending.FailureWithUnknownOutcome);
            round.OperationsToResend.Add(pending);
            round.NeedsBackoff = true;
        }
        else if (isUnknown && pending.FailureWithUnknownOutcome is { } earlier)
        {
            pending.Operation.Fail(earlier);
        }
        else
        {
            pending.Operation.ApplyResponse(result, json);
            if (IsTemporaryRejection(pending.Request, result))
            {
                round.RejectedOperations.Add(pending);
            }
        }
    }

    /// <summary>Sends operations as single requests. Those that are not sent keep any failure that they got in the batch.</summary>
    private async Task SendIndividuallyAsync(List<(BatchOperation Operation, KeyRequest Request)> all, CancellationToken cancellationToken)
    {
        foreach (var group in all.Chunk(MaxConcurrentSingleRequests))
        {
            var responses = await Task.WhenAll(group.Select(SendOneAsync)).ConfigureAwait(false);
            foreach (var (pending, response) in group.Zip(responses))
            {
                using (response)
                {
                    if (response is not null)
                    {
                        pending.Operation.ApplyResponse(response, json);
                    }
                }
            }

            // Stop at a failure, because each further group could also take the whole timeout.
            if (Array.Exists(group, static pending => pending.Operation.Failure is not null))
            {
                return;
            }
        }

        async Task<KeyResponse?> SendOneAsync((BatchOperation Operation, KeyRequest Request) pending)
        {
            try
            {
                return await store.SendIdempotentAsync(pending.Request, cancellationToken).ConfigureAwait(false);
            }
            catch (DaprDynamoException failure)
            {
                pending.Operation.Fail(failure);
                return null;
            }
        }
    }

    /// <summary>
    /// Creates a request for each operation. If the batch has several linearizable writes to one store key, each write after the first gets
    /// its own idempotency key, which stays the same when the batch is split or resent. Otherwise the writes would share the batch's
    /// idempotency key, and the store would mistake a second, identical write for a retry of the first. If any write skips its receipt,
    /// all others get their own keys, because the batch's key would apply to that write too.
    /// </summary>
    private List<PendingOperation> CreatePendingOperations(IReadOnlyList<BatchOperation> operations)
    {
        var prepared = new List<PendingOperation>(operations.Count);
        var writtenKeys = new HashSet<string>(StringComparer.Ordinal);
        var lastWrites = new Dictionary<string, PendingOperation>(StringComparer.Ordinal);
        var requests = operations.Select(CreateRequest).ToList();
        var mayShareKey = !requests.Exists(static request => request.SkipsReceipt);
        foreach (var operation in operations)
        {
            var request = requests[prepared.Count];
            if (request is { IsLinearizableWrite: true, IdempotencyKey: null, SkipsReceipt: false })
            {
                var isFirstWrite = writtenKeys.Add(request.Key);
                request = isFirstWrite && mayShareKey ? request : request with { IdempotencyKey = $"{_idempotencyKey}-{prepared.Count}" };
            }

            var isWrite = request.Method != HttpMethod.Get;
            prepared.Add(new(operation, request) { EarlierWrite = isWrite ? lastWrites.GetValueOrDefault(request.Key) : null });
            if (isWrite)
            {
                lastWrites[request.Key] = prepared[^1];
            }
        }

        return prepared;
    }

    private KeyRequest CreateRequest(BatchOperation operation) =>
        Deadline is null ? operation.CreateRequest(Values) : operation.CreateRequest(Values) with { Deadline = Deadline };

    private async Task<IReadOnlyList<KeyResponse>> SendChunkAsync(
        IReadOnlyList<PendingOperation> chunk, CancellationToken cancellationToken)
    {
        var skipsReceipt = chunk.Any(static pending => pending.Request.SkipsReceipt);
        var request = new KeyRequest(HttpMethod.Post, Key: "", Quorum: null)
        {
            MultiKeyPathAndQuery = KeyApi.Path,
            Batch = new KeyBatchRequest { Operations = [.. chunk.Select(static pending => pending.Body)] },
            IdempotencyKey = skipsReceipt ? null : _idempotencyKey,
            SkipsReceipt = skipsReceipt,
            IsReadOnlyDespiteMethod = chunk.All(static pending => pending.Request.IsReadOnly),
            Deadline = Deadline,
            WasTooLate = chunk.Any(static pending => pending.WasTooLate),
        };
        var isIdempotent = chunk.All(static pending => pending.Request.IsLinearizableWrite || pending.Request.Method == HttpMethod.Get);
        try
        {
            using var response = isIdempotent
                ? await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false)
                : await store.SendAtMostOnceAsync(request, cancellationToken).ConfigureAwait(false);
            var results = response.ReadBatchResults([.. chunk.Select(static pending => pending.Request)]);
            foreach (var (pending, result) in chunk.Zip(results))
            {
                pending.RecordAttempt(result, response.Limit);
            }

            return results;
        }
        catch (DaprDynamoException failure)
        {
            foreach (var pending in chunk)
            {
                pending.Operation.Fail(pending.FailureWithUnknownOutcome ?? failure);
            }

            throw;
        }
    }

    /// <summary>The state of one round, in which every operation that has no final result yet is sent once.</summary>
    private sealed class Round(bool mayRetry)
    {
        /// <summary>Whether a write whose outcome is unknown may be sent again, because the retry limit has not been reached.</summary>
        internal bool MayRetry => mayRetry;

        internal List<PendingOperation> OperationsToResend { get; } = [];

        /// <summary>The operations that have failed, but could succeed as single requests.</summary>
        internal List<PendingOperation> RejectedOperations { get; } = [];

        /// <summary>Whether to wait before resending operations. True if one of them is a write whose outcome is unknown.</summary>
        internal bool NeedsBackoff { get; set; }
    }
}
