using System.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi;

/// <summary>Takes note of how clients' requests for keys ended: in the figures, in the log, and in the request's span.</summary>
internal sealed class KeyRequestLog(OperationMetrics metrics, RefusedRequests refused, ILogger<KeyEndpoints> logger)
{
    /// <summary>The node had too much to do for it.</summary>
    internal void Refused(HttpContext context) => refused.Record(
        RequestVerbs.OfMethod(context.Request.Method), context, static refused => KeyRequest.TryReadKey(refused, out var key, out _) ? key.ToString() : "");

    internal void Failed(KeyOperation operation, Exception failure, TimeSpan took) =>
        metrics.Record(OperationMetrics.VerbOf(operation), RequestOutcome.Of(failure), took, operation.IsDecided);

    /// <summary>Each operation of a batch counts as a request that took as long as the batch.</summary>
    internal void Completed(IReadOnlyList<KeyOperation> operations, IReadOnlyList<OperationResult> results, TimeSpan took)
    {
        for (var i = 0; i < operations.Count; i++)
        {
            Count(operations[i], results[i], took);
        }

        if (Activity.Current is { IsAllDataRequested: true } span)
        {
            span.SetTag("dynamo.operations", operations.Count);
        }
    }

    internal void Completed(KeyOperation operation, OperationResult result, TimeSpan took)
    {
        Count(operation, result, took);
        if (Activity.Current is { IsAllDataRequested: true } span)
        {
            span.SetTag("dynamo.key_hash", operation.Key.HashText).SetTag("dynamo.status", result.Status.ToString());
            if (operation.IsDecided)
            {
                span.SetTag(OperationMetrics.DecidedTag, true);
            }
        }
    }

    private void Count(KeyOperation operation, OperationResult result, TimeSpan took)
    {
        var outcome = RequestOutcome.Of(result.Status);
        metrics.Record(OperationMetrics.VerbOf(operation), outcome, took, operation.IsDecided);
        var level = outcome.IsFailure ? LogLevel.Warning : LogLevel.Debug;
        if (logger.IsEnabled(level))
        {
            logger.Log(
                level,
                "{Verb} of key {KeyHash}: {Status}, {Answered} of {Replicas} responded, {Needed} needed, coordinated by {Coordinator} in "
                + "{TookMs:0.0} ms",
                OperationMetrics.VerbOf(operation), operation.Key.HashText, result.Status, result.Answered.Length, result.Replicas, result.Needed, result.Coordinator, took.TotalMilliseconds);
        }
    }
}
