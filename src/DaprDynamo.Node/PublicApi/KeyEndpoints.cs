using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.PublicApi.Watches;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>/v1/{key}</c>. Every request passes through these steps:
/// <list type="number">
/// <item><see cref="PublicAccess"/> checks the token.</item>
/// <item><see cref="KeyRequestParser"/> parses the request into a <see cref="KeyOperation"/>.</item>
/// <item><see cref="RequestLimit"/> grants a permit, or the request is rejected immediately as overloaded.</item>
/// <item><see cref="KeyService.ExecuteAsync"/> executes the operation. <c>OperationRouter</c> documents the steps from there.</item>
/// <item>A response with large values reserves <see cref="ResponseMemory"/>. If none is free, the request drops the values, waits for
/// memory and executes the operation again.</item>
/// <item><see cref="KeyResponseWriter"/> writes the response.</item>
/// </list>
/// </summary>
internal sealed class KeyEndpoints(
    NodeOptions options, RunningNode running, KeyRequestParser parser, RequestLimit limit, KeyResponseWriter writer, KeyRequestLog log,
    LongPollHandler waits, TimeToLive timeToLive, ResponseMemory memory, LargeValueRisk risk, TimeProvider time)
{
    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs);

    /// <summary>
    /// Maps the route <c>/v1/{key}</c>. ASP.NET Core's HTTP metrics are disabled for it, because <see cref="OperationMetrics"/> records the
    /// same requests in more detail.
    /// </summary>
    internal void Map(IEndpointRouteBuilder routes, PublicAccess access) => routes
        .MapMethods(
            KeyApi.PathPrefix + "{key}",
            [HttpMethods.Get, HttpMethods.Post, HttpMethods.Put, HttpMethods.Delete],
            access.Guard(HandleAsync))
        .DisableHttpMetrics();

    /// <summary>Whether the operation has changed nothing, so that it can still be executed again or rejected with 503.</summary>
    private static bool IsSafeToExecuteAgain(ParsedOperation parsed, OperationResult result) =>
        parsed.Operation is WriteKey ? !result.HasWritten : parsed.Operation.IsRead && parsed.TtlJsonPointer is null;

    private async Task HandleAsync(HttpContext context)
    {
        var (parsed, problem) = await parser.ReadAsync(context);
        if (parsed is null)
        {
            await problem!.WriteAsync(context);
            return;
        }

        if (!LongPollHandler.TryParseWaitParameter(context.Request, out var wait, out problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        log.RecordKeyUse(parsed.Operation);
        if (wait is { } maxWait && parsed.Operation is ReadKey read)
        {
            await ServeLongPollAsync(context, parsed, read, maxWait);
            return;
        }

        var started = time.GetTimestamp();
        var deadline = NewDeadline();
        var result = await ExecuteAsync(context, parsed, deadline);
        if (result is null)
        {
            return;
        }

        var isLarge = KeyResponseWriter.NeedsMemoryReservation(parsed, result);
        var sizeBytes = result.Versions.ValuesSizeBytes;
        using var reservation = isLarge ? memory.TryReserve(sizeBytes) : null;

        // Try to reserve memory for the large response. If none is available, the operation is repeated once there is. An operation that
        // may have changed the key must not be repeated, so its response is sent even without a reservation.
        if (!isLarge || reservation is not null || !IsSafeToExecuteAgain(parsed, result))
        {
            log.RecordCompletion(parsed.Operation, result, time.GetElapsedTime(started));
            await writer.WriteAsync(context, parsed, result);
            return;
        }

        // Drop the result, because this method's state would otherwise keep the values alive while it waits for memory.
        result = null;
        using var awaited = await memory.ReserveAsync(sizeBytes, deadline, context.RequestAborted);
        if (awaited is null)
        {
            await RejectAsOverloadedAsync(context);
            return;
        }

        result = await ExecuteAndRecordAsync(context, parsed, started, deadline);
        if (result is not null)
        {
            await writer.WriteAsync(context, parsed, result);
        }
    }

    /// <summary>
    /// Serves a long poll, which repeats the read until the key changes or the wait is over. It keeps a large result while it waits for
    /// memory: all polls of a key share that result, and reading again could miss the change.
    /// </summary>
    private async Task ServeLongPollAsync(HttpContext context, ParsedOperation parsed, ReadKey read, TimeSpan maxWait)
    {
        var result = await waits.ReadAsync(
            context, read, parsed.Conditions, maxWait, () => ExecuteAndRecordAsync(context, parsed, time.GetTimestamp(), NewDeadline()));
        if (result is null)
        {
            return;
        }

        var isLarge = KeyResponseWriter.NeedsMemoryReservation(parsed, result);
        using var reservation =
            isLarge ? await memory.ReserveAsync(result.Versions.ValuesSizeBytes, NewDeadline(), context.RequestAborted) : null;
        if (isLarge && reservation is null && IsSafeToExecuteAgain(parsed, result))
        {
            await RejectAsOverloadedAsync(context);
            return;
        }

        await writer.WriteAsync(context, parsed, result);
    }

    private Deadline NewDeadline() => Deadline.After(_timeout, time);

    private Task RejectAsOverloadedAsync(HttpContext context)
    {
        log.RecordOverloadRejection(context);
        return Problem.Overloaded.WriteAsync(context);
    }

    /// <summary>Executes an operation, and records its result in the metrics and the log.</summary>
    /// <returns>Null if the node is overloaded. The response has then been written.</returns>
    private async Task<OperationResult?> ExecuteAndRecordAsync(HttpContext context, ParsedOperation parsed, long started, Deadline deadline)
    {
        var result = await ExecuteAsync(context, parsed, deadline);
        if (result is not null)
        {
            log.RecordCompletion(parsed.Operation, result, time.GetElapsedTime(started));
        }

        return result;
    }

    /// <summary>
    /// Executes an operation while holding a concurrency permit, which is released before the response is written to a possibly slow
    /// client.
    /// </summary>
    /// <returns>The result; null if the node is overloaded, in which case the error response has already been written.</returns>
    private async Task<OperationResult?> ExecuteAsync(HttpContext context, ParsedOperation parsed, Deadline deadline)
    {
        // Acquire the concurrency permit only now that the request body has arrived, so that a slow upload cannot hold a permit.
        using var permit = limit.TryEnter();
        if (permit is null)
        {
            await RejectAsOverloadedAsync(context);
            return null;
        }

        RequestTallyObserver.MarkAlreadyCounted(context);
        var operation = parsed.Operation;
        var started = time.GetTimestamp();
        OperationResult result;
        try
        {
            result = await ExecuteInEngineAsync(operation, deadline, context.RequestAborted);
            (result, var renewal) = timeToLive.PlanRenewal(parsed, result);
            if (renewal is not null)
            {
                var renewed = await ExecuteInEngineAsync(renewal, deadline, context.RequestAborted);
                result = TimeToLive.SelectResultAfterRenewal(result, renewal, renewed);
            }
        }
        catch (Exception failure)
        {
            log.RecordException(operation, failure, time.GetElapsedTime(started));
            throw;
        }

        risk.RecordResultSize(result.Status, result.Versions.ValuesSizeBytes);
        return result;
    }

    private Task<OperationResult> ExecuteInEngineAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken)
    {
        var needsBudget = risk.RecordStartAndCheckIfThrottled(limit.InFlight);
        return needsBudget
            ? ExecuteWithinBudgetAsync(operation, deadline, cancellationToken)
            : running.Node.Keys.ExecuteAsync(operation, deadline, cancellationToken);
    }

    /// <summary>
    /// Executes an operation that may load large values. It first waits for a permit, because the engine's budget counts a record only
    /// once it has arrived: a burst would have all its responses from replicas in flight by then.
    /// </summary>
    private async Task<OperationResult> ExecuteWithinBudgetAsync(
        KeyOperation operation, Deadline deadline, CancellationToken cancellationToken)
    {
        using var permit = await risk.AcquirePermitAsync(deadline, cancellationToken);
        return permit is null
            ? new OperationResult(OperationStatus.Overloaded, options.NodeId) { HadNoEffect = true }
            : await running.Node.Keys.ExecuteWithinMemoryBudgetAsync(operation, deadline, cancellationToken);
    }
}
