using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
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
/// <item><see cref="AdmissionControl"/> admits the request, queues it behind others on its key, or rejects it as overloaded.</item>
/// <item><see cref="KeyService"/> executes the operation. <c>OperationRouter</c> documents the steps from there. Before it loads a large
/// value, it reserves memory for the response, which the request holds until the response is sent.</item>
/// <item><see cref="KeyResponseWriter"/> writes the response.</item>
/// <item><see cref="RequestReporter"/> counts, logs and traces the request, whichever step ended it.</item>
/// </list>
/// </summary>
internal sealed class KeyEndpoints(
    RunningNode running, KeyRequestParser parser, AdmissionControl admission, KeyResponseWriter writer, WatchLimiter watches,
    TimeToLive timeToLive, TimeProvider time)
{
    /// <summary>
    /// Maps the route <c>/v1/{key}</c>. ASP.NET Core's HTTP metrics are disabled for it, because <see cref="RequestStatistics"/> records
    /// the same requests in more detail.
    /// </summary>
    internal void Map(IEndpointRouteBuilder routes, PublicAccess access) => routes
        .MapMethods(
            KeyApi.PathPrefix + "{key}",
            [HttpMethods.Get, HttpMethods.Post, HttpMethods.Put, HttpMethods.Patch, HttpMethods.Delete],
            access.Guard(HandleAsync))
        .DisableHttpMetrics();

    private static long ReservedSizeBytesOf(ParsedOperation parsed, OperationResult result) =>
        KeyResponseWriter.NeedsMemoryReservation(parsed, result) ? result.Versions.ValuesSizeBytes : 0;

    private async Task HandleAsync(HttpContext context)
    {
        var read = await parser.ReadAsync(context);
        if (!read.TryGet(out var parsed, out var problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        var description = RequestDescription.Of(context.Request);
        if (description is { IsLongPoll: false, Query.Wait: not QueryChoice.Absent })
        {
            await LongPoll.InvalidWaitParameterProblem.WriteAsync(context);
            return;
        }

        using var scope = admission.Begin(context);
        using var poll = description.IsLongPoll ? new LongPoll(context, parsed.Conditions, running, watches, time) : null;
        problem = poll is null ? null : await poll.StartAsync((ReadKey)parsed.Operation, description.Wait);
        if (problem is not null)
        {
            await problem.WriteAsync(context);
            return;
        }

        var isAdmitted = await scope.TryAdmitAsync(Demand.Of(parsed.Operation));
        if (!isAdmitted)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        var result = await running.Node.Keys.ExecuteAsync(parsed.Operation, scope.Response, scope.Deadline, context.RequestAborted);
        result = parsed.TtlJsonPointer is null ? result : (await RenewAsync(context, parsed, result, scope))[0];
        result = poll?.WithoutValuesIfUnchanged(result) ?? result;
        scope.Response.Resize(ReservedSizeBytesOf(parsed, result));
        scope.Complete([ExecutedOperation.Of(parsed.Operation, result)]);
        await (poll is null ? writer.WriteAsync(context, parsed, result) : FinishLongPollAsync(context, parsed, poll, result, scope));
    }

    private Task<IReadOnlyList<OperationResult>> RenewAsync(
        HttpContext context, ParsedOperation parsed, OperationResult found, AdmissionScope scope) =>
        timeToLive.RenewAsync(context, [parsed], [found], scope.Deadline, async reads =>
            [await running.Node.Keys.ExecuteAsync(reads[0], scope.Response, scope.Deadline, context.RequestAborted)]);

    /// <summary>
    /// Repeats the read of a long poll until the key changes or the wait is over. After a change, the poll waits for memory with the
    /// result already loaded: all polls of a key share that result, and reading again could miss the change.
    /// </summary>
    private async Task FinishLongPollAsync(
        HttpContext context, ParsedOperation parsed, LongPoll poll, OperationResult first, AdmissionScope scope)
    {
        var last = await poll.FinishAsync(first);
        if (!last.TryGet(out var result, out var problem))
        {
            await problem.WriteAsync(context);
            return;
        }

        var isReserved = await scope.Response.GrowToAsync(ReservedSizeBytesOf(parsed, result), admission.NewDeadline());
        await (isReserved ? writer.WriteAsync(context, parsed, result) : Problem.Overloaded.WriteAsync(context));
    }
}
