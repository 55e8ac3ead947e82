using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>Handles <c>POST /v1</c> with <c>"atomic": true</c>.</summary>
internal sealed class TransactionHandler(
    NodeOptions options,
    RunningNode running,
    TransactionParser parser,
    RequestLimit limit,
    MemoryBudget responses,
    TransactionOutcomeMapper outcomes,
    BatchResponseWriter writer,
    HotSpots hotSpots,
    TimeProvider time)
{
    internal async Task HandleAsync(HttpContext context, BatchRequest request)
    {
        var (parsed, invalid) = request.Items.Count > KeyApi.MaxTransactionOperations
            ? (null, TransactionProblems.TooManyOperations)
            : parser.Parse(request);
        if (parsed is null)
        {
            await invalid!.WriteAsync(context);
            return;
        }

        List<KeyOperation> operations = [.. parsed.Operations.Select(static each => each.Operation)];
        operations.ForEach(operation => hotSpots.RecordKey(operation.Key));
        using var permit = limit.TryEnterTransaction(operations.Count);
        if (permit is null)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        using var response = responses.CreateLease();
        response.PermitToReleaseOnWait = permit;
        var started = time.GetTimestamp();
        var result = await ExecuteAsync(context, parsed.Transaction, operations, response);
        permit.Dispose();

        // This code may be running on the loop that receives messages from another node, which must not be blocked.
        await Task.Yield();
        if (!result.IsSuccess)
        {
            var rejected = ExecutedOperation.Of(operations[Math.Max(0, result.RejectedNumber - 1)], result.Outcome);
            new RequestExecution(ListAffected(operations, rejected), time.GetElapsedTime(started)).AttachTo(context);
            await outcomes.ProblemOf(parsed, result).WriteAsync(context);
            return;
        }

        var results = TransactionOutcomeMapper.ResultsOf(parsed.Transaction, result);
        new RequestExecution(ExecutedOperation.Of(operations, results), time.GetElapsedTime(started)).AttachTo(context);

        // The engine counts a key once, however many gets return it.
        var sizeBytes = BatchResponseWriter.ValuesSizeBytesOf(results);
        if (sizeBytes > KeyApi.MaxBatchSizeBytes)
        {
            await TransactionProblems.ResponseTooLarge.WriteAsync(context);
            return;
        }

        response.Resize(sizeBytes);
        await writer.WriteAsync(context, results.Select((each, index) => outcomes.OutcomeOf(parsed, index, each)), sizeBytes);
    }

    /// <summary>
    /// Returns what to count for a transaction that did not commit. A failure counts for every operation, as a commit does, or it would
    /// vanish in the failure rate. Only the first entry has the details that are logged.
    /// </summary>
    private static ExecutedOperation[] ListAffected(List<KeyOperation> operations, ExecutedOperation first) => first.Outcome.IsFailure
        ? [first, .. operations.Skip(1).Select(operation => ExecutedOperation.Of(operation, first.Outcome))]
        : [first];

    private async Task<TransactionResult> ExecuteAsync(
        HttpContext context, Transaction transaction, List<KeyOperation> operations, MemoryLease response)
    {
        var started = time.GetTimestamp();
        var timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs + (KeyApi.TransactionTimeoutMsPerOperation * operations.Count));
        try
        {
            return await running.Node.Keys.TransactAsync(transaction, response, Deadline.After(timeout, time));
        }
        catch (Exception failure)
        {
            var failed = ExecutedOperation.Of(operations[0], RequestOutcome.Of(failure));
            new RequestExecution(ListAffected(operations, failed), time.GetElapsedTime(started)).AttachTo(context);
            throw;
        }
    }
}
