using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.ServiceDefaults.Telemetry;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Counts and times completed requests, for <c>/metrics</c>, <c>/admin/stats</c> and <see cref="ActivitySummary"/>. One table counts by
/// <see cref="RequestSeries"/>, where each operation of a batch is a request. The other counts HTTP responses, which the portal charts.
/// Thread-safe.
/// </summary>
internal sealed class RequestStatistics
{
    /// <summary>The tag that marks the metrics and spans of linearizable operations.</summary>
    internal const string LinearizableTag = "dynamo.decided";

    /// <summary>The number of portals whose errors are retained. Each restart of a portal, and any client, can add an ID.</summary>
    internal const int MaxPortals = 32;

    private static readonly RequestCountsResponse NoRequests = new(CountWithoutErrors: 0, Latencies: []);

    private readonly string _processRunId = Guid.NewGuid().ToString("N");
    private readonly Histogram<double> _durations;
    private readonly ConcurrentDictionary<RequestSeries, LatencyHistogram> _series = new();
    private readonly ConcurrentDictionary<string, ResponseCounter> _responses = new(StringComparer.Ordinal);
    private readonly Lock _errorLock = new();
    private readonly Dictionary<ErrorCountResponse, long> _errors = [];
    private readonly List<string> _portalIdsByLatestError = [];
    private long _batchOperations;
    private long _failedBatchOperations;

    internal RequestStatistics(Meter meter)
    {
        _durations = meter.CreateHistogram(
            "dynamo.request.duration", "s", "Duration of single-key operations, including those in batches.",
            tags: null, DurationBuckets.OfRequests);
        meter.CreateObservableCounter("dynamo.requests", MeasureRequests, "{request}", "Requests to the key API, and whether they failed.");
    }

    /// <summary>Counts a request.</summary>
    /// <param name="execution">The key operations to count in its place; null to count it by its response.</param>
    internal void Add(in CompletedKeyRequest request, RequestExecution? execution, bool isTransaction = false)
    {
        AddResponse(request, isTransaction ? KeyOperationNames.Transaction : request.Operation);
        if (execution is null)
        {
            var series = RequestSeries.Of(request);
            Add(series, series.HasLatency ? request.Duration : TimeSpan.Zero);
            return;
        }

        foreach (var operation in execution.Operations)
        {
            Add(RequestSeries.Of(operation.Verb, operation.Outcome), execution.Duration, operation.IsLinearizable);
        }

        foreach (var status in execution.RejectedStatuses)
        {
            Add(RequestSeries.Of(KeyOperationNames.Batch, status), TimeSpan.Zero);
        }

        if (request is { Operation: KeyOperationNames.Batch, Status: StatusCodes.Status200OK })
        {
            Interlocked.Add(ref _batchOperations, execution.Operations.Length + execution.RejectedStatuses.Length);
            var failureCount = execution.FailureCount + execution.RejectedStatuses.Count(ResponseStatuses.IsFailed);
            Interlocked.Add(ref _failedBatchOperations, failureCount);
        }
    }

    internal void Add(RequestSeries series, TimeSpan duration, bool isLinearizable = false)
    {
        _series.GetOrAdd(series, static _ => new LatencyHistogram()).Record(duration);
        if (series.Verb is null || !_durations.Enabled)
        {
            return;
        }

        var tags = new TagList { { "dynamo.operation", series.Verb }, { "dynamo.outcome", series.Outcome } };
        if (isLinearizable)
        {
            tags.Add(LinearizableTag, true);
        }

        _durations.Record(duration.TotalSeconds, tags);
    }

    /// <summary>Returns the counts by series since the node started.</summary>
    internal RequestTotals ReadTotals() =>
        new(from series in _series from bucket in series.Value.ReadBuckets() select (series.Key, bucket.UpToMs, bucket.Count));

    /// <summary>Returns the requests since the node started, without reading their latencies. Every heartbeat needs them.</summary>
    /// <returns>All requests, and those that got a 5xx.</returns>
    internal (long Requests, long Failures) CountRequests()
    {
        var (requests, failures) = (0L, 0L);
        foreach (var (series, histogram) in _series)
        {
            var count = histogram.Count;
            requests += count;
            failures += series.IsFailure ? count : 0;
        }

        return (requests, failures);
    }

    /// <summary>Returns the requests since the node started that got 401, 403 or 429.</summary>
    internal long CountRejections()
    {
        lock (_errorLock)
        {
            return _errors.Where(static error => ResponseStatuses.IsRejected(error.Key.Status)).Sum(static error => error.Value);
        }
    }

    /// <summary>Reads the counts of responses. Released programs expect transactions among the batches.</summary>
    /// <param name="aborts">See <see cref="TransactionStatsResponse.Aborts"/>; null for none.</param>
    internal RequestStatsResponse ReadResponses(IReadOnlyDictionary<string, long>? aborts = null)
    {
        List<ErrorCountResponse> errors;
        lock (_errorLock)
        {
            errors = [.. _errors.Select(static error => error.Key with { Count = error.Value })];
        }

        var operations = _responses.ToDictionary(static pair => pair.Key, static pair => pair.Value.Read(), StringComparer.Ordinal);
        var batchKinds = operations.Where(static pair => IsBatchKind(pair.Key)).ToDictionary(StringComparer.Ordinal);
        operations.Remove(KeyOperationNames.Transaction, out var transactions);
        if (transactions is not null)
        {
            operations[KeyOperationNames.Batch] = Sum(transactions, operations.GetValueOrDefault(KeyOperationNames.Batch, NoRequests));
        }

        return new()
        {
            Session = _processRunId,
            Operations = operations,
            Errors =
            [
                .. errors.GroupBy(static error => AsBatch(error) with { Count = 0 })
                    .Select(static same => same.Key with { Count = same.Sum(static error => error.Count) }),
            ],
            BatchOperations = Interlocked.Read(ref _batchOperations),
            FailedBatchOperations = Interlocked.Read(ref _failedBatchOperations),
            Transactions = new(
                batchKinds, errors.FindAll(static error => IsBatchKind(error.Operation)), aborts ?? ReadOnlyDictionary<string, long>.Empty),
        };
    }

    private static bool IsBatchKind(string operation) => operation is KeyOperationNames.Batch or KeyOperationNames.Transaction;

    private static ErrorCountResponse AsBatch(ErrorCountResponse error) =>
        error.Operation == KeyOperationNames.Transaction ? error with { Operation = KeyOperationNames.Batch } : error;

    private static RequestCountsResponse Sum(RequestCountsResponse one, RequestCountsResponse other) => new(
        one.CountWithoutErrors + other.CountWithoutErrors,
        [
            .. one.Latencies.Concat(other.Latencies).GroupBy(static bucket => bucket.UpToMs).OrderBy(static same => same.Key)
                .Select(static same => new LatencyBucketResponse(same.Key, same.Sum(static bucket => bucket.Count))),
        ]);

    private IEnumerable<Measurement<long>> MeasureRequests() =>
        from series in _series
        group series.Value.Count by (series.Key.Operation, series.Key.Outcome, series.Key.IsFailure) into counts
        select new Measurement<long>(
            counts.Sum(),
            new("dynamo.operation", counts.Key.Operation),
            new("dynamo.outcome", counts.Key.Outcome),
            new("dynamo.failed", counts.Key.IsFailure ? "true" : "false"));

    private void AddResponse(in CompletedKeyRequest request, string operation)
    {
        // A portal cancels the slower attempt of a hedged request, and an attempt that times out. Its client's request is counted where it
        // gets its response.
        var isAbandoned = request.Status == StatusCodes.Status499ClientClosedRequest;
        if (isAbandoned && ForwardingPortal.IdOf(request.Context.Request) is not null)
        {
            return;
        }

        var counter = _responses.GetOrAdd(operation, static _ => new ResponseCounter());
        if (request.IsError)
        {
            AddError(operation, request.Status, ForwardingPortal.IdOf(request.Context.Request));
        }
        else
        {
            counter.IncrementCountWithoutErrors();
        }

        var isTurnedAway = request.Status == StatusCodes.Status503ServiceUnavailable || ResponseStatuses.IsRejected(request.Status);
        if (!request.IsWatch && !isTurnedAway)
        {
            counter.Latency.Record(request.Duration);
        }
    }

    // A portal counts the errors that its own clients get, and ignores those under its ID, so that no error is counted twice.
    private void AddError(string operation, int status, string? portalId)
    {
        var kind = new ErrorCountResponse(operation, status, Count: 0, portalId);
        lock (_errorLock)
        {
            _errors[kind] = _errors.GetValueOrDefault(kind) + 1;
            if (portalId is not null)
            {
                _portalIdsByLatestError.Remove(portalId);
                _portalIdsByLatestError.Add(portalId);
            }

            if (_portalIdsByLatestError is [var oldest, ..] and { Count: > MaxPortals })
            {
                _portalIdsByLatestError.RemoveAt(0);
                _errors.Keys.Where(key => key.Portal == oldest).ToList().ForEach(key => _errors.Remove(key));
            }
        }
    }

    private sealed class ResponseCounter
    {
        private long _countWithoutErrors;

        internal LatencyHistogram Latency { get; } = new();

        internal void IncrementCountWithoutErrors() => Interlocked.Increment(ref _countWithoutErrors);

        internal RequestCountsResponse Read() => new(
            Interlocked.Read(ref _countWithoutErrors),
            [.. Latency.ReadBuckets().Select(static bucket => new LatencyBucketResponse(bucket.UpToMs, bucket.Count))]);
    }
}
