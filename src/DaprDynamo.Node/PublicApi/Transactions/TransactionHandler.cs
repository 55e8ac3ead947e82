using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>Handles <c>POST /v1</c> with <c>"atomic": true</c>.</summary>
internal sealed class TransactionHandler(
    RunningNode running, TransactionParser parser, AdmissionControl admission, TransactionOutcomeMapper outcomes,
    BatchResponseWriter writer, TimeProvider time)
{
    internal async Task HandleAsync(HttpContext context, BatchRequest request)
    {
        var reported = new ReceivedTransaction();
        PublicRequest.Of(context).Transaction = reported;
        var validated = request.Items.Count > KeyApi.MaxTransactionOperations
            ? TransactionProblems.TooManyOperations
            : parser.Parse(request);
        if (!validated.TryGet(out var parsed, out var invalid))
        {
            await invalid.WriteAsync(context);
            return;
        }

        var maxWait = TimeSpan.FromMilliseconds(request.Defaults.MaxWaitMs);
        var waitUntil = maxWait > TimeSpan.Zero ? Deadline.After(maxWait, time) : Deadline.Never;
        reported.Operations = parsed.Transaction.Operations;
        List<KeyOperation> operations = [.. parsed.Operations.Select(static each => each.Operation)];
        using var scope = admission.Begin(context);
        var isAdmitted = await scope.TryAdmitAsync(Demand.OfTransaction(operations), waitUntil);
        if (!isAdmitted)
        {
            await TransactionProblems.Overloaded(PublicRequest.Of(context).BusyKey).WriteAsync(context);
            return;
        }

        var transaction = parsed.Transaction with { TurnDeadline = waitUntil };
        var result = await running.Node.Keys.TransactAsync(transaction, scope.Response, scope.Deadline);
        scope.ReleasePermit();

        // This code may be running on the loop that receives messages from another node, which must not be blocked.
        await Task.Yield();
        if (!result.IsSuccess)
        {
            var rejected = ExecutedOperation.Of(operations[Math.Max(0, result.RejectedNumber - 1)], result.Outcome);
            reported.RejectedKey = result.RejectedNumber > 0 ? rejected.Key : null;
            scope.Complete(ListAffected(operations, rejected));
            await outcomes.ProblemOf(parsed, result).WriteAsync(context);
            return;
        }

        var results = TransactionOutcomeMapper.ResultsOf(parsed.Transaction, result);
        scope.Complete(ExecutedOperation.Of(operations, results));

        // The engine counts a key once, however many gets return it.
        var sizeBytes = BatchResponseWriter.ValuesSizeBytesOf(parsed.Operations, results);
        if (sizeBytes > KeyApi.MaxBatchSizeBytes)
        {
            await TransactionProblems.ResponseTooLarge.WriteAsync(context);
            return;
        }

        scope.Response.Resize(sizeBytes);
        await writer.WriteAsync(context, results.Select((each, index) => outcomes.OutcomeOf(parsed, index, each)), sizeBytes);
    }

    /// <summary>
    /// Returns what to count for a transaction that did not commit. A failure counts for every operation, as a commit does, or it would
    /// vanish in the failure rate. Only the first entry has the details that are logged.
    /// </summary>
    private static ExecutedOperation[] ListAffected(List<KeyOperation> operations, ExecutedOperation first) => first.Outcome.IsFailure
        ? [first, .. operations.Skip(1).Select(operation => ExecutedOperation.Of(operation, first.Outcome))]
        : [first];
}
