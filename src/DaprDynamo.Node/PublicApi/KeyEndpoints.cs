using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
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
/// <item><see cref="KeyService"/> executes the operation. <c>OperationRouter</c> documents the steps from there. Before it loads a large
/// value, it reserves memory for the response, which the request holds until the response is sent.</item>
/// <item><see cref="KeyResponseWriter"/> writes the response.</item>
/// <item><see cref="RequestReporter"/> counts, logs and traces the request, whichever step ended it.</item>
/// </list>
/// </summary>
internal sealed class KeyEndpoints(
    NodeOptions options, RunningNode running, KeyRequestParser parser, RequestLimit limit, KeyResponseWriter writer, HotSpots hotSpots,
    LongPollHandler waits, TimeToLive timeToLive, MemoryBudget responses, TimeProvider time)
{
    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs);

    /// <summary>
    /// Maps the route <c>/v1/{key}</c>. ASP.NET Core's HTTP metrics are disabled for it, because <see cref="RequestStatistics"/> records
    /// the same requests in more detail.
    /// </summary>
    internal void Map(IEndpointRouteBuilder routes, PublicAccess access) => routes
        .MapMethods(
            KeyApi.PathPrefix + "{key}",
            [HttpMethods.Get, HttpMethods.Post, HttpMethods.Put, HttpMethods.Delete],
            access.Guard(HandleAsync))
        .DisableHttpMetrics();

    private static long ReservedSizeBytesOf(ParsedOperation parsed, OperationResult result) =>
        KeyResponseWriter.NeedsMemoryReservation(parsed, result) ? result.Versions.ValuesSizeBytes : 0;

    private async Task HandleAsync(HttpContext context)
    {
        var (parsed, problem) = await parser.ReadAsync(context);
        if (parsed is null)
        {
            await problem!.WriteAsync(context);
            return;
        }

        var description = RequestDescription.Of(context.Request);
        if (description is { IsLongPoll: false, Query.Wait: not QueryChoice.Absent })
        {
            await LongPollHandler.InvalidWaitParameterProblem.WriteAsync(context);
            return;
        }

        hotSpots.RecordKey(parsed.Operation.Key);
        using var response = responses.CreateLease();
        var result = description.IsLongPoll && parsed.Operation is ReadKey read
            ? await ServeLongPollAsync(context, parsed, read, description.Wait, response)
            : await ExecuteAsync(context, parsed, response);
        if (result is not null)
        {
            await writer.WriteAsync(context, parsed, result);
        }
    }

    /// <summary>
    /// Serves a long poll, which repeats the read until the key changes or the wait is over. After a change it waits for memory with the
    /// result already loaded: all polls of a key share that result, and reading again could miss the change.
    /// </summary>
    /// <returns>Null if the request was rejected. The response has then been written.</returns>
    private async Task<OperationResult?> ServeLongPollAsync(
        HttpContext context, ParsedOperation parsed, ReadKey read, TimeSpan maxWait, MemoryLease response)
    {
        var result = await waits.ReadAsync(context, read, parsed.Conditions, maxWait, () => ExecuteAsync(context, parsed, response));
        var isReserved = result is null || await response.GrowToAsync(ReservedSizeBytesOf(parsed, result), NewDeadline());
        if (!isReserved)
        {
            await Problem.Overloaded.WriteAsync(context);
            return null;
        }

        return result;
    }

    private Deadline NewDeadline() => Deadline.After(_timeout, time);

    /// <summary>
    /// Executes an operation while holding a concurrency permit, which is released before the response is written to a possibly slow
    /// client.
    /// </summary>
    /// <returns>The result; null if the node is overloaded, in which case the error response has already been written.</returns>
    private async Task<OperationResult?> ExecuteAsync(HttpContext context, ParsedOperation parsed, MemoryLease response)
    {
        // Acquire the concurrency permit only now that the request body has arrived, so that a slow upload cannot hold a permit.
        using var permit = limit.TryEnter();
        if (permit is null)
        {
            await Problem.Overloaded.WriteAsync(context);
            return null;
        }

        response.PermitToReleaseOnWait = permit;
        var operation = parsed.Operation;
        var started = time.GetTimestamp();
        var deadline = NewDeadline();
        OperationResult result;
        try
        {
            result = await running.Node.Keys.ExecuteAsync(operation, response, deadline, context.RequestAborted);
            (result, var renewal) = timeToLive.PlanRenewal(parsed, result);
            if (renewal is not null)
            {
                var renewed = await running.Node.Keys.ExecuteAsync(renewal, response, deadline, context.RequestAborted);
                result = TimeToLive.SelectResultAfterRenewal(result, renewal, renewed);
            }
        }
        catch (Exception failure)
        {
            new RequestExecution([ExecutedOperation.Of(operation, RequestOutcome.Of(failure))], time.GetElapsedTime(started))
                .AttachTo(context);
            throw;
        }

        response.Resize(ReservedSizeBytesOf(parsed, result));
        new RequestExecution([ExecutedOperation.Of(operation, result)], time.GetElapsedTime(started)).AttachTo(context);
        return result;
    }
}
