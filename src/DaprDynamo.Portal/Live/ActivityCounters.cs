using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>The operation counters and latencies of one or more nodes over a time interval.</summary>
public sealed record ActivityCounters
{
    // An empty map of operation counters. It must be declared before the static property None, whose initializer uses it.
    private static readonly ImmutableSortedDictionary<string, OperationCounters> NoOperations =
        ImmutableSortedDictionary.Create<string, OperationCounters>(StringComparer.Ordinal);
    private static readonly ImmutableSortedDictionary<string, long> NoCounts =
        ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

    /// <summary>An instance with all counters at zero.</summary>
    public static ActivityCounters None { get; } = new();

    /// <summary>Client requests by operation name. The names come from the nodes.</summary>
    public ImmutableSortedDictionary<string, OperationCounters> Operations { get; init; } = NoOperations;

    /// <summary>The number of records sent to stale replicas, by repair mechanism.</summary>
    public ImmutableSortedDictionary<string, long> Repairs { get; init; } = NoCounts;

    /// <summary>The number of hedged requests: extra requests sent because a replica was slow.</summary>
    public long Hedges { get; init; }

    /// <summary>The number of writes forwarded to a replica of the key.</summary>
    public long Forwards { get; init; }

    /// <summary>The number of writes sent to a fallback node instead of a replica.</summary>
    public long FallbackWrites { get; init; }

    /// <summary>The number of hints delivered to their target replicas.</summary>
    public long HintsDelivered { get; init; }

    /// <summary>The number of reads that returned siblings.</summary>
    public long ReadsWithSiblings { get; init; }

    /// <summary>The number of operations inside batches. <see cref="Requests"/> counts each batch once.</summary>
    public long BatchOperations { get; init; }

    /// <summary>
    /// The number of operations that failed (5xx) inside batches. <see cref="Failures"/> excludes them, because their batch got 200.
    /// </summary>
    public long FailedBatchOperations { get; init; }

    /// <summary>The total number of client requests.</summary>
    public long Requests => Operations.Values.Sum(verb => verb.Count);

    /// <summary>The number of client requests that failed (5xx).</summary>
    public long Failures => Operations.Values.Sum(verb => verb.Failures);

    /// <summary>The number of client requests that were rejected (401, 403 or 429).</summary>
    public long Rejected => Operations.Values.Sum(operation => operation.Rejected);

    /// <summary>The number of failed and rejected requests, by HTTP status.</summary>
    public ImmutableSortedDictionary<int, long> ErrorsByStatus => OperationCounters.Sum([.. Operations.Values]).ErrorsByStatus;

    /// <summary>The latency histogram of all client operations.</summary>
    public LatencyDistribution Latencies => LatencyDistribution.Sum(Operations.Values.Select(verb => verb.Latencies));

    /// <summary>Converts a node's statistics, which are cumulative since the node started.</summary>
    public static ActivityCounters Of(StatsResponse stats)
    {
        ArgumentNullException.ThrowIfNull(stats);
        return new ActivityCounters
        {
            Operations = stats.Operations.ToImmutableSortedDictionary(
                verb => verb.Key, verb => OperationCounters.Of(verb.Value), StringComparer.Ordinal),
            Repairs = stats.Replication.Repairs.ToImmutableSortedDictionary(StringComparer.Ordinal),
            Hedges = stats.Replication.Hedges,
            Forwards = stats.Replication.Forwards,
            FallbackWrites = stats.Replication.FallbackWrites,
            HintsDelivered = stats.Hints.Delivered,
            ReadsWithSiblings = stats.ReadsWithSiblings,
        };
    }

    /// <summary>Adds up the counters of several nodes or intervals.</summary>
    public static ActivityCounters Sum(IReadOnlyCollection<ActivityCounters> parts)
    {
        ArgumentNullException.ThrowIfNull(parts);
        return parts.Count == 1 ? parts.First() : new ActivityCounters
        {
            Operations = parts.SelectMany(part => part.Operations).GroupBy(verb => verb.Key, verb => verb.Value, StringComparer.Ordinal)
                .ToImmutableSortedDictionary(verb => verb.Key, verb => OperationCounters.Sum([.. verb]), StringComparer.Ordinal),
            Repairs = parts.SelectMany(part => part.Repairs).GroupBy(cause => cause.Key, cause => cause.Value, StringComparer.Ordinal)
                .ToImmutableSortedDictionary(cause => cause.Key, cause => cause.Sum(), StringComparer.Ordinal),
            Hedges = parts.Sum(part => part.Hedges),
            Forwards = parts.Sum(part => part.Forwards),
            FallbackWrites = parts.Sum(part => part.FallbackWrites),
            HintsDelivered = parts.Sum(part => part.HintsDelivered),
            ReadsWithSiblings = parts.Sum(part => part.ReadsWithSiblings),
        };
    }

    /// <summary>Returns the increase of each counter since an earlier sample.</summary>
    public ActivityCounters Since(ActivityCounters earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return new ActivityCounters
        {
            Operations = Operations.ToImmutableSortedDictionary(
                verb => verb.Key,
                verb => verb.Value.Since(earlier.Operations.GetValueOrDefault(verb.Key, OperationCounters.None)),
                StringComparer.Ordinal),
            Repairs = Repairs.ToImmutableSortedDictionary(
                cause => cause.Key,
                cause => Math.Max(0, cause.Value - earlier.Repairs.GetValueOrDefault(cause.Key)),
                StringComparer.Ordinal),
            Hedges = Math.Max(0, Hedges - earlier.Hedges),
            Forwards = Math.Max(0, Forwards - earlier.Forwards),
            FallbackWrites = Math.Max(0, FallbackWrites - earlier.FallbackWrites),
            HintsDelivered = Math.Max(0, HintsDelivered - earlier.HintsDelivered),
            ReadsWithSiblings = Math.Max(0, ReadsWithSiblings - earlier.ReadsWithSiblings),
        };
    }

    /// <summary>Returns a copy with only one verb's operations. A null verb keeps all operations.</summary>
    internal ActivityCounters FilterByVerb(string? verb) =>
        verb is null ? this : this with { Operations = Operations.RemoveRange(Operations.Keys.Where(name => name != verb)) };

    /// <summary>Whether any counter is above zero.</summary>
    internal bool HasActivity => Requests + Repairs.Values.Sum() + Hedges + Forwards + FallbackWrites + HintsDelivered > 0;
}

/// <summary>The counters and latencies of the client operations with one verb.</summary>
/// <param name="Count">The number of operations.</param>
/// <param name="Failures">The number of operations that failed with a server-side error.</param>
/// <param name="Latencies">The latency histogram.</param>
public sealed record OperationCounters(long Count, long Failures, LatencyDistribution Latencies)
{
    /// <summary>An instance with no operations.</summary>
    public static OperationCounters None { get; } = new(0, 0, LatencyDistribution.Empty);

    /// <summary>The number of requests that were rejected (401, 403 or 429).</summary>
    public long Rejected { get; init; }

    /// <summary>The number of failed and rejected requests, by HTTP status. Nodes before 0.3.0 do not report statuses.</summary>
    public ImmutableSortedDictionary<int, long> ErrorsByStatus { get; init; } = ImmutableSortedDictionary<int, long>.Empty;

    internal static OperationCounters Of(OperationStatsResponse stats) =>
        new(stats.Count, stats.Failures, LatencyDistribution.Of(stats.Latencies.Select(bucket => (bucket.UpToMs, bucket.Count))));

    internal static OperationCounters Sum(IReadOnlyCollection<OperationCounters> parts) =>
        new(parts.Sum(part => part.Count), parts.Sum(part => part.Failures), LatencyDistribution.Sum(parts.Select(part => part.Latencies)));

    internal OperationCounters Since(OperationCounters earlier) =>
        new(Math.Max(0, Count - earlier.Count), Math.Max(0, Failures - earlier.Failures), Latencies.Since(earlier.Latencies));
}

/// <summary>The storage gauges of one or more nodes at a point in time.</summary>
/// <param name="HintsPending">The number of hints stored for unreachable members.</param>
/// <param name="LiveKeys">The number of keys with at least one value, counted once per replica.</param>
/// <param name="Tombstones">The number of keys whose values are all deleted.</param>
/// <param name="SizeBytes">The size of the stores, in bytes.</param>
/// <param name="Conflicts">The number of keys with siblings, counted once per replica.</param>
public sealed record ActivityGauges(long HintsPending, long LiveKeys, long Tombstones, long SizeBytes, long Conflicts)
{
    /// <summary>The number of open streams and long polls.</summary>
    public long OpenWatches { get; init; }

    internal static ActivityGauges Of(StatsResponse stats) =>
        new(stats.Hints.Pending.Values.Sum(), stats.Store.LiveKeys, stats.Store.Tombstones, stats.Store.SizeBytes, stats.Store.Conflicts);

    internal static ActivityGauges Sum(IReadOnlyCollection<ActivityGauges> parts) => new(
        parts.Sum(part => part.HintsPending),
        parts.Sum(part => part.LiveKeys),
        parts.Sum(part => part.Tombstones),
        parts.Sum(part => part.SizeBytes),
        parts.Sum(part => part.Conflicts));
}
