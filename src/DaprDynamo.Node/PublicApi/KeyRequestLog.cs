using System.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Records the outcome of each key request in the metrics, the per-minute activity summary, the log and the request's tracing span.
/// </summary>
internal sealed class KeyRequestLog(
    OperationMetrics metrics, RequestTally tally, HotSpots hotSpots, RejectedRequestRecorder refused, ILogger<KeyEndpoints> logger)
{
    /// <summary>Counts an operation's key before admission, so that the keys that overload a node are counted completely.</summary>
    internal void RecordKeyUse(KeyOperation operation) => hotSpots.RecordKey(operation.Key);

    /// <summary>Records a request that was rejected because of overload.</summary>
    internal void RecordOverloadRejection(HttpContext context) => refused.Record(
        RequestVerbs.OfMethod(context.Request.Method),
        context,
        static refused => KeyRequestParser.TryReadKey(refused, out var key, out _) ? key.ToString() : "");

    /// <summary>Records an operation that never reached the engine, because the node is not serving.</summary>
    internal void RecordNotServing(KeyOperation operation) =>
        Record(operation, RequestOutcome.Of(OperationStatus.NotServing), TimeSpan.Zero);

    internal void RecordException(KeyOperation operation, Exception failure, TimeSpan duration) =>
        Record(operation, RequestOutcome.Of(failure), duration);

    /// <summary>Records how many operations of a batch were rejected as invalid, while the batch itself was accepted.</summary>
    internal void RecordInvalidBatchOperations(int count)
    {
        for (var i = 0; i < count; i++)
        {
            tally.Add(KeyOperationNames.Batch, RequestTally.RejectedOutcome, isFailure: false, took: null);
        }
    }

    /// <summary>Records the results of a batch. Each operation counts as one request with the duration of the whole batch.</summary>
    internal void RecordCompletion(IReadOnlyList<KeyOperation> operations, IReadOnlyList<OperationResult> results, TimeSpan duration)
    {
        for (var i = 0; i < operations.Count; i++)
        {
            RecordAndLogResult(operations[i], results[i], duration);
        }

        if (Activity.Current is { IsAllDataRequested: true } span)
        {
            span.SetTag("dynamo.operations", operations.Count);
        }
    }

    internal void RecordCompletion(KeyOperation operation, OperationResult result, TimeSpan duration)
    {
        RecordAndLogResult(operation, result, duration);
        if (Activity.Current is { IsAllDataRequested: true } span)
        {
            span.SetTag("dynamo.key_hash", operation.Key.HashText).SetTag("dynamo.status", result.Status.ToString());
            if (operation.IsLinearizable)
            {
                span.SetTag(OperationMetrics.LinearizableTag, true);
            }
        }
    }

    private void Record(KeyOperation operation, RequestOutcome outcome, TimeSpan duration)
    {
        var verb = OperationMetrics.VerbOf(operation);
        metrics.Record(verb, outcome, duration, operation.IsLinearizable);

        // Count a 503 that the node returns without executing the operation as a failure, but do not record its latency, which would make
        // an unavailable node look fast.
        var isUnavailable = outcome.Status is RequestStatus.Overloaded or RequestStatus.NotServing or RequestStatus.NotSupportedYet;
        tally.Add(verb, outcome.Status.ToString(), outcome.IsFailure || isUnavailable, isUnavailable ? null : duration);
    }

    private void RecordAndLogResult(KeyOperation operation, OperationResult result, TimeSpan duration)
    {
        var outcome = RequestOutcome.Of(result.Status);
        Record(operation, outcome, duration);
        var level = outcome.IsFailure ? LogLevel.Warning : LogLevel.Debug;
        if (logger.IsEnabled(level))
        {
            logger.Log(
                level,
                "{Verb} of key {KeyHash}: {Status}, {Answered} of {Replicas} responded, {Needed} needed, coordinated by {Coordinator} in "
                + "{TookMs:0.0} ms",
                OperationMetrics.VerbOf(operation), operation.Key.HashText, result.Status, result.Responders.Length, result.ReplicaCount,
                result.RequiredResponses, result.Coordinator, duration.TotalMilliseconds);
        }
    }
}
