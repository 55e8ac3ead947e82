using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.Telemetry;
using Microsoft.AspNetCore.Mvc;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>POST /v1</c>, which executes many operations in one request. Each behaves as in <see cref="KeyEndpoints"/>.
/// <para>
/// The size of the response is unknown in advance. If <see cref="ResponseMemory"/> cannot reserve the largest possible size immediately,
/// the batch runs anyway and collects only small values. Only the operations whose values were dropped wait for memory, and run again.
/// </para>
/// </summary>
internal sealed class BatchEndpoint(
    NodeOptions options,
    RunningNode running,
    BatchRequestParser request,
    RequestLimit limit,
    ResponseMemory memory,
    BatchResponseWriter writer,
    KeyRequestLog log,
    TimeToLive timeToLive,
    TimeProvider time)
{
    /// <summary>
    /// The number of batch operations that count as one request against the node's concurrency limit, because together they cost about as
    /// much as one single-key request.
    /// </summary>
    private const int OperationsPerPermit = 8;

    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs);

    /// <summary>
    /// Maps the endpoint in the <c>/v1</c> group. HTTP metrics are off, because <see cref="OperationMetrics"/> records more detail.
    /// </summary>
    internal void Map(RouteGroupBuilder api) => api.MapPost("", HandleAsync)
        .WithMetadata(new RequestSizeLimitAttribute(KeyApi.MaxBatchSizeBytes))
        .DisableHttpMetrics()
        .ExcludeFromDescription();

    private async Task HandleAsync(HttpContext context)
    {
        var (parts, problem) = await request.ReadAsync(context);
        if (parts is null)
        {
            await problem!.WriteAsync(context);
            return;
        }

        List<ParsedOperation> parsed = [.. parts.Select(static part => part.Parsed).OfType<ParsedOperation>()];
        List<KeyOperation> operations = [.. parsed.Select(static each => each.Operation)];
        operations.ForEach(log.RecordKeyUse);
        RequestOperations.Current?.InvalidCount = parts.Count - operations.Count;
        if (running.Node.NotServingReason is { } reason)
        {
            // Reject the batch as a whole, because clients and proxies do not fail over after a 200, whatever its results say.
            RequestTallyObserver.MarkAlreadyCounted(context);
            log.RecordInvalidBatchOperations(parts.Count - operations.Count);
            operations.ForEach(log.RecordNotServing);
            await Problem.NotServing(reason).WriteAsync(context);
            return;
        }

        var deadline = Deadline.After(_timeout, time);
        using var permit = TryAcquireConcurrencyPermits(operations.Count);
        if (permit is null)
        {
            log.RecordOverloadRejection(context);
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        RequestTallyObserver.MarkAlreadyCounted(context);
        log.RecordInvalidBatchOperations(parts.Count - operations.Count);
        var started = time.GetTimestamp();
        var reservation = memory.TryReserve(MaxResponseSizeBytes(operations.Count));
        try
        {
            IReadOnlyList<OperationResult> results;
            try
            {
                results = await ExecuteAsync(parsed, isReserved: reservation is not null, deadline, context.RequestAborted);

                // Release the concurrency permit now, so that other requests can use it while this batch waits for memory or for its
                // client.
                permit.Dispose();
                var dropped = reservation is null ? FindOperationsWithOmittedValues(results) : [];
                if (dropped.Count > 0)
                {
                    reservation = await memory.ReserveAsync(MaxResponseSizeBytes(dropped.Count), deadline, context.RequestAborted);
                    results =
                        await RepeatOperationsAsync(parsed, results, dropped, reservation is not null, deadline, context.RequestAborted);
                }
            }
            catch (Exception failure)
            {
                operations.ForEach(operation => log.RecordException(operation, failure, time.GetElapsedTime(started)));
                throw;
            }

            // Yield to the thread pool before writing the response. This code may be running on the loop that receives messages from
            // another node, which must not be blocked.
            await Task.Yield();
            log.RecordCompletion(operations, results, time.GetElapsedTime(started));
            if (!BatchResponseWriter.NeedsMemoryReservation(results))
            {
                reservation?.Dispose();
            }

            await writer.WriteAsync(context, parts, results);
        }
        finally
        {
            reservation?.Dispose();
        }
    }

    private static long MaxResponseSizeBytes(int operations) => (long)operations * KeyApi.MaxValueSizeBytes;

    /// <summary>
    /// Returns the indexes of the reads and rejected writes whose values were left out of the results for lack of memory. Repeating them is
    /// safe, because none has written a value.
    /// </summary>
    private static List<int> FindOperationsWithOmittedValues(IReadOnlyList<OperationResult> results) =>
    [
        .. Enumerable.Range(0, results.Count).Where(index => results[index] is { Status: OperationStatus.LeftOut }
            or { Status: OperationStatus.AlreadyExists or OperationStatus.ConditionFailed, AreValuesOmitted: true }),
    ];

    private IDisposable? TryAcquireConcurrencyPermits(int operations) => limit.TryEnter(1 + (operations / OperationsPerPermit));

    private async Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        List<ParsedOperation> parsed, bool isReserved, Deadline deadline, CancellationToken cancellationToken)
    {
        List<KeyOperation> operations = [.. parsed.Select(static each => each.Operation)];
        var limits = new BatchLimits(KeyApi.MaxBatchSizeBytes, isReserved ? null : ResponseMemory.MaxSizeBytesWithoutReservation);
        var results = await running.Node.Keys.ExecuteAllAsync(operations, limits, deadline, cancellationToken);
        return await ExtendExpiriesAsync(parsed, results, deadline, cancellationToken);
    }

    /// <summary>
    /// Executes the operations at the given indexes again, and replaces their results. They fail as overloaded if no memory was reserved or
    /// no concurrency permit is free.
    /// </summary>
    private async Task<IReadOnlyList<OperationResult>> RepeatOperationsAsync(
        List<ParsedOperation> parsed,
        IReadOnlyList<OperationResult> results,
        List<int> indexes,
        bool isReserved,
        Deadline deadline,
        CancellationToken cancellationToken)
    {
        using var permit = isReserved ? TryAcquireConcurrencyPermits(indexes.Count) : null;
        var repeated = permit is null
            ? null
            : await ExecuteAsync([.. indexes.Select(index => parsed[index])], isReserved, deadline, cancellationToken);
        var overloaded = new OperationResult(OperationStatus.Overloaded, options.NodeId) { HadNoEffect = true };
        OperationResult[] all = [.. results];
        for (var i = 0; i < indexes.Count; i++)
        {
            // This operation had to be executed again, because its values did not fit in the response. Use the second result, with one
            // exception: if the operation is a read that extends a TTL and was rejected this time, keep the first result. The rejection
            // (503) would claim that nothing has changed, although the first execution may have extended the TTL.
            var result = repeated?[i] ?? overloaded;
            var mayHaveRenewed = parsed[indexes[i]].Operation is ReadKey { IsRead: false };
            var isRejected = result.Status is OperationStatus.Overloaded or OperationStatus.NotServing
                or OperationStatus.QuorumNotReached;
            all[indexes[i]] = mayHaveRenewed && isRejected ? results[indexes[i]] : result;
        }

        return all;
    }

    /// <summary>
    /// Extends the expiry of values that store their own TTL. For each read whose <c>ttl</c> option is a JSON Pointer, this method takes
    /// the number of seconds from that location in the value that was read, and applies it with a second batch of reads.
    /// </summary>
    private async Task<IReadOnlyList<OperationResult>> ExtendExpiriesAsync(
        List<ParsedOperation> parsed, IReadOnlyList<OperationResult> results, Deadline deadline, CancellationToken cancellationToken)
    {
        var plans = parsed.Select((each, i) => timeToLive.PlanRenewal(each, results[i])).ToList();
        OperationResult[] all = [.. plans.Select(static plan => plan.Result)];
        var pending = plans.Select(static (plan, i) => (Index: i, Read: plan.Renewal)).Where(static each => each.Read is not null).ToList();
        if (pending.Count == 0)
        {
            return all;
        }

        List<KeyOperation> renewals = [.. pending.Select(static each => each.Read!)];
        var renewed = await running.Node.Keys.ExecuteAllAsync(renewals, KeyApi.MaxBatchSizeBytes, deadline, cancellationToken);
        for (var i = 0; i < pending.Count; i++)
        {
            all[pending[i].Index] = TimeToLive.SelectResultAfterRenewal(all[pending[i].Index], pending[i].Read!, renewed[i]);
        }

        return all;
    }
}
