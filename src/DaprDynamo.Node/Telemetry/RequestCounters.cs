using System.Collections.Concurrent;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Counts and times every HTTP request to the key API by operation, for <c>/admin/stats</c>. In contrast, <see cref="OperationMetrics"/>
/// counts operations on single keys by verb. A request without an error takes no lock. Thread-safe.
/// </summary>
internal sealed class RequestCounters : IKeyRequestObserver
{
    private readonly string _processRunId = Guid.NewGuid().ToString("N");
    private readonly ConcurrentDictionary<string, OperationCounter> _operations = new(StringComparer.Ordinal);
    private readonly ErrorCounters _errors = new();
    private long _batchOperations;
    private long _failedBatchOperations;

    public void OnCompleted(in CompletedKeyRequest request)
    {
        // A portal cancels the slower attempt of a hedged request, and an attempt that times out. Its client's request is counted where it
        // gets its response.
        var isAbandoned = request.Status == StatusCodes.Status499ClientClosedRequest;
        if (isAbandoned && ForwardingPortal.IdOf(request.Context.Request) is not null)
        {
            return;
        }

        var operation = _operations.GetOrAdd(request.Operation, static _ => new OperationCounter());
        if (request.IsError)
        {
            _errors.Add(request.Operation, request.Status, ForwardingPortal.IdOf(request.Context.Request));
        }
        else
        {
            operation.IncrementCountWithoutErrors();
        }

        // Omit the durations of requests that were turned away, which would make an unavailable node look fast.
        var isTurnedAway = request.Status == StatusCodes.Status503ServiceUnavailable || ResponseStatuses.IsRejected(request.Status);
        if (!request.IsWatch && !isTurnedAway)
        {
            operation.Latency.Record(request.Duration);
        }
    }

    /// <summary>Counts one operation of a batch, given the status in its result.</summary>
    internal void RecordBatchOperation(int status)
    {
        Interlocked.Increment(ref _batchOperations);
        if (ResponseStatuses.IsFailed(status))
        {
            Interlocked.Increment(ref _failedBatchOperations);
        }
    }

    internal RequestStatsResponse Read() => new()
    {
        Session = _processRunId,
        Operations = _operations.ToDictionary(static pair => pair.Key, static pair => pair.Value.Read(), StringComparer.Ordinal),
        Errors = _errors.Read(),
        BatchOperations = Interlocked.Read(ref _batchOperations),
        FailedBatchOperations = Interlocked.Read(ref _failedBatchOperations),
    };

    private sealed class OperationCounter
    {
        private long _countWithoutErrors;

        internal LatencyHistogram Latency { get; } = new();

        internal void IncrementCountWithoutErrors() => Interlocked.Increment(ref _countWithoutErrors);

        internal RequestCountsResponse Read() => new(
            Interlocked.Read(ref _countWithoutErrors),
            [.. Latency.ReadBuckets().Select(static bucket => new LatencyBucketResponse(bucket.UpToMs, bucket.Count))]);
    }
}
