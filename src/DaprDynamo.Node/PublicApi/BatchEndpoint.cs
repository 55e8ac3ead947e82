using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.PublicApi.Transactions;
using DaprDynamo.Node.Telemetry;
using Microsoft.AspNetCore.Mvc;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>POST /v1</c>, which executes many operations in one request. Each behaves as in <see cref="KeyEndpoints"/>.
/// </summary>
internal sealed class BatchEndpoint(
    RunningNode running, BatchRequestParser parser, TransactionHandler transactions, AdmissionControl admission, BatchResponseWriter writer,
    TimeToLive timeToLive)
{
    /// <summary>
    /// Maps the endpoint in the <c>/v1</c> group. HTTP metrics are off, because <see cref="RequestStatistics"/> records more detail.
    /// </summary>
    internal void Map(RouteGroupBuilder api) => api.MapPost("", HandleAsync)
        .WithMetadata(new RequestSizeLimitAttribute(KeyApi.MaxBatchSizeBytes))
        .DisableHttpMetrics()
        .ExcludeFromDescription();

    private async Task HandleAsync(HttpContext context)
    {
        var read = await parser.ReadAsync(context);
        await (read switch
        {
            Problem problem => problem.WriteAsync(context),
            BatchRequest { IsAtomic: true } request => transactions.HandleAsync(context, request),
            BatchRequest request => HandleBatchAsync(context, request),
        });
    }

    private async Task HandleBatchAsync(HttpContext context, BatchRequest request)
    {
        var parts = parser.Validate(request);
        List<ParsedOperation> parsed = [.. parts.Select(static part => part.Value).OfType<ParsedOperation>()];
        List<KeyOperation> operations = [.. parsed.Select(static each => each.Operation)];
        using var scope = admission.Begin(context);
        scope.RejectedStatuses = [.. parts.Select(static part => part.Value).OfType<Problem>().Select(static problem => problem.Status)];
        var isAdmitted = await scope.TryAdmitAsync(Demand.OfBatch(operations));
        if (!isAdmitted)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        if (running.Node.NotServingReason is { } reason)
        {
            // Reject the batch as a whole, because clients and proxies do not fail over after a 200, whatever its results say.
            scope.Complete(RequestOutcome.Of(OperationStatus.NotServing));
            await Problem.NotServing(reason).WriteAsync(context);
            return;
        }

        foreach (var each in parsed)
        {
            RequestOperations.AssignTrace(each.Operation, each.TraceId, context);
        }

        var results = await ExecuteAsync(operations, scope, context.RequestAborted);
        if (parsed.Exists(static each => each.TtlJsonPointer is not null))
        {
            results = await RenewAsync(context, parsed, results, scope);
        }

        scope.ReleasePermit();
        var valuesSizeBytes = BatchResponseWriter.ValuesSizeBytesOf(parsed, results);
        scope.Response.Resize(valuesSizeBytes);

        // Yield to the thread pool before writing the response. This code may be running on the loop that receives messages from another
        // node, which must not be blocked.
        await Task.Yield();
        scope.Complete(ExecutedOperation.Of(operations, results));
        await writer.WriteAsync(context, parts, results, valuesSizeBytes);
    }

    private Task<IReadOnlyList<OperationResult>> ExecuteAsync(
        List<KeyOperation> operations, AdmissionScope scope, CancellationToken cancellationToken) =>
        running.Node.Keys.ExecuteAllAsync(operations, KeyApi.MaxBatchSizeBytes, scope.Response, scope.Deadline, cancellationToken);

    private Task<IReadOnlyList<OperationResult>> RenewAsync(
        HttpContext context, List<ParsedOperation> parsed, IReadOnlyList<OperationResult> found, AdmissionScope scope) =>
        timeToLive.RenewAsync(context, parsed, found, scope.Deadline, reads => ExecuteAsync(reads, scope, context.RequestAborted));
}
