using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>The failed and rejected requests of the last minute.</summary>
/// <param name="Failures">The number of requests, and of operations in batches, that failed (5xx).</param>
/// <param name="Rejections">The rejected requests, by status.</param>
public sealed record RecentErrors(long Failures, IReadOnlyList<Rejections> Rejections)
{
    /// <summary>An instance without errors.</summary>
    public static RecentErrors None { get; } = new(0, []);

    /// <summary>Takes the counts from the activity, which is exact, and the callers from the traces, which are a sample.</summary>
    internal static RecentErrors Of(ActivityStep lastMinute, IReadOnlyList<RequestTrace> traces)
    {
        var counters = ActivityCounters.Sum([.. lastMinute.Nodes.Select(source => source.Counters)]);
        var rejected = counters.ErrorsByStatus.Where(errors => ResponseStatuses.IsRejected(errors.Key));
        return new(
            counters.AllFailures, [.. rejected.Select(errors => new Rejections(errors.Key, errors.Value, ListCallers(errors)))]);

        // The traces are selected by their number and not by their time, which comes from a node's clock.
        List<string> ListCallers(KeyValuePair<int, long> errors) =>
        [
            .. traces.Where(trace => trace.Request.HttpStatus == errors.Key).TakeLast(int.CreateSaturating(errors.Value))
                .Select(trace => trace.Caller).OfType<string>().CountBy(caller => caller, StringComparer.Ordinal)
                .OrderByDescending(caller => caller.Value).Select(caller => caller.Key),
        ];
    }
}

/// <summary>The requests that were rejected with one status.</summary>
/// <param name="Status">401, 403 or 429.</param>
/// <param name="Count">The number of requests.</param>
/// <param name="Callers">Who sent them, the most frequent caller first. Clients choose these names.</param>
public sealed record Rejections(int Status, long Count, IReadOnlyList<string> Callers);
