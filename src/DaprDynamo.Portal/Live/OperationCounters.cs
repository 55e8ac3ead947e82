using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Portal.Live;

/// <summary>The counters and latencies of the client requests for one operation.</summary>
/// <param name="Count">The number of requests, including the failed and rejected ones.</param>
/// <param name="Failures">The number of requests that failed (5xx).</param>
/// <param name="Latencies">The latency histogram, as the nodes measured it. It omits watches and requests that were turned away.</param>
public sealed record OperationCounters(long Count, long Failures, LatencyDistribution Latencies)
{
    /// <summary>An instance with no requests.</summary>
    public static OperationCounters None { get; } = new(0, 0, LatencyDistribution.Empty);

    /// <summary>The number of requests that were rejected (401, 403 or 429).</summary>
    public long Rejected { get; init; }

    /// <summary>The number of failed and rejected requests, by HTTP status. The history of earlier portals can lack statuses.</summary>
    public ImmutableSortedDictionary<int, long> ErrorsByStatus { get; init; } = ImmutableSortedDictionary<int, long>.Empty;

    internal static OperationCounters Of(RequestCountsResponse stats) => new(stats.CountWithoutErrors, 0, LatenciesOf(stats.Latencies));

    /// <summary>Returns the counters of a number of requests that all got the same error status.</summary>
    internal static OperationCounters OfErrors(int status, long count) =>
        new(count, ResponseStatuses.IsFailed(status) ? count : 0, LatencyDistribution.Empty)
        {
            Rejected = ResponseStatuses.IsFailed(status) ? 0 : count,
            ErrorsByStatus = ImmutableSortedDictionary<int, long>.Empty.Add(status, count),
        };

    internal static OperationCounters Sum(IReadOnlyCollection<OperationCounters> parts) => parts.Count == 1
        ? parts.First()
        : new(
            parts.Sum(part => part.Count), parts.Sum(part => part.Failures), LatencyDistribution.Sum(parts.Select(part => part.Latencies)))
        {
            Rejected = parts.Sum(part => part.Rejected),
            ErrorsByStatus = SumErrors(parts.SelectMany(part => part.ErrorsByStatus)),
        };

    /// <summary>Adds up the counts of each status, and omits the statuses whose sum is not positive.</summary>
    internal static ImmutableSortedDictionary<int, long> SumErrors(IEnumerable<KeyValuePair<int, long>> counts) =>
        counts.AggregateBy(count => count.Key, 0L, (sum, count) => sum + count.Value).Where(sum => sum.Value > 0)
            .ToImmutableSortedDictionary();

    internal OperationCounters Since(OperationCounters earlier) =>
        new(Math.Max(0, Count - earlier.Count), Math.Max(0, Failures - earlier.Failures), Latencies.Since(earlier.Latencies))
        {
            Rejected = Math.Max(0, Rejected - earlier.Rejected),
            ErrorsByStatus = SumErrors(
                ErrorsByStatus.Concat(earlier.ErrorsByStatus.Select(old => KeyValuePair.Create(old.Key, -old.Value)))),
        };

    private static LatencyDistribution LatenciesOf(IReadOnlyList<LatencyBucketResponse> buckets) =>
        LatencyDistribution.Of(buckets.Select(bucket => (bucket.UpToMs, bucket.Count)));
}
