using System.Collections.Immutable;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Guard;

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

    /// <summary>The number of transaction attempts that ended without effect, by reason.</summary>
    public ImmutableSortedDictionary<string, long> Aborts { get; init; } = NoCounts;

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
    public long Requests => Operations.Values.Sum(operation => operation.Count);

    /// <summary>The number of client requests that failed (5xx).</summary>
    public long Failures => Operations.Values.Sum(operation => operation.Failures);

    /// <summary>The failures that clients noticed. Like the nodes' metrics, it counts each failed operation of a batch.</summary>
    public long AllFailures => Failures + FailedBatchOperations;

    /// <summary>The number of client requests that were rejected (401, 403 or 429).</summary>
    public long Rejected => Operations.Values.Sum(operation => operation.Rejected);

    /// <summary>The number of failed and rejected requests, by HTTP status.</summary>
    public ImmutableSortedDictionary<int, long> ErrorsByStatus =>
        OperationCounters.SumErrors(Operations.Values.SelectMany(operation => operation.ErrorsByStatus));

    /// <summary>The latency histogram of all client operations.</summary>
    public LatencyDistribution Latencies => LatencyDistribution.Sum(Operations.Values.Select(operation => operation.Latencies));

    /// <summary>Converts a node's statistics, which are cumulative since the node started.</summary>
    /// <param name="stats">The statistics.</param>
    /// <param name="ignoredPortalId">The portal whose errors are left out, because it counts them itself; null for none.</param>
    public static ActivityCounters Of(StatsResponse stats, string? ignoredPortalId = null)
    {
        return new ActivityCounters
        {
            Operations = stats.Requests is { } requests ? OperationsOf(requests, ignoredPortalId) : NoOperations,
            Aborts = stats.Requests?.Transactions?.Aborts.ToImmutableSortedDictionary(StringComparer.Ordinal) ?? NoCounts,
            BatchOperations = stats.Requests?.BatchOperations ?? 0,
            FailedBatchOperations = stats.Requests?.FailedBatchOperations ?? 0,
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
        return parts.Count == 1 ? parts.First() : new ActivityCounters
        {
            Operations = SumByOperation(parts.SelectMany(part => part.Operations).Select(operation => (operation.Key, operation.Value))),
            BatchOperations = parts.Sum(part => part.BatchOperations),
            FailedBatchOperations = parts.Sum(part => part.FailedBatchOperations),
            Repairs = SumByCause(parts.SelectMany(part => part.Repairs)),
            Aborts = SumByCause(parts.SelectMany(part => part.Aborts)),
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
        return new ActivityCounters
        {
            Operations = Operations.ToImmutableSortedDictionary(
                operation => operation.Key,
                operation => operation.Value.Since(earlier.Operations.GetValueOrDefault(operation.Key, OperationCounters.None)),
                StringComparer.Ordinal),
            Repairs = IncreaseByCause(Repairs, earlier.Repairs),
            Aborts = IncreaseByCause(Aborts, earlier.Aborts),
            BatchOperations = Math.Max(0, BatchOperations - earlier.BatchOperations),
            FailedBatchOperations = Math.Max(0, FailedBatchOperations - earlier.FailedBatchOperations),
            Hedges = Math.Max(0, Hedges - earlier.Hedges),
            Forwards = Math.Max(0, Forwards - earlier.Forwards),
            FallbackWrites = Math.Max(0, FallbackWrites - earlier.FallbackWrites),
            HintsDelivered = Math.Max(0, HintsDelivered - earlier.HintsDelivered),
            ReadsWithSiblings = Math.Max(0, ReadsWithSiblings - earlier.ReadsWithSiblings),
        };
    }

    /// <summary>Adds up the counters that have the same operation name.</summary>
    internal static ImmutableSortedDictionary<string, OperationCounters> SumByOperation(
        IEnumerable<(string Name, OperationCounters Counters)> parts) =>
        parts.GroupBy(part => part.Name, part => part.Counters, StringComparer.Ordinal)
            .ToImmutableSortedDictionary(named => named.Key, named => OperationCounters.Sum([.. named]), StringComparer.Ordinal);

    /// <summary>
    /// Returns a copy with only one operation's requests. The operations inside batches belong to the batch operation. A null name keeps
    /// all operations.
    /// </summary>
    internal ActivityCounters FilterByOperation(string? operation) => operation is null ? this : this with
    {
        Operations = Operations.RemoveRange(Operations.Keys.Where(name => name != operation)),
        BatchOperations = operation == KeyOperationNames.Batch ? BatchOperations : 0,
        FailedBatchOperations = operation == KeyOperationNames.Batch ? FailedBatchOperations : 0,
    };

    /// <summary>Whether any counter is above zero.</summary>
    internal bool HasActivity => Requests + Repairs.Values.Sum() + Hedges + Forwards + FallbackWrites + HintsDelivered > 0;

    /// <summary>Converts a node's requests, with transactions apart from batches if the node distinguishes them.</summary>
    private static ImmutableSortedDictionary<string, OperationCounters> OperationsOf(RequestStatsResponse requests, string? ignoredPortalId)
    {
        var all = Count(requests.Operations, requests.Errors);
        return requests.Transactions is { } divided
            ? all.Remove(KeyOperationNames.Batch).SetItems(Count(divided.Operations, divided.Errors))
            : all;

        ImmutableSortedDictionary<string, OperationCounters> Count(
            IReadOnlyDictionary<string, RequestCountsResponse> operations, IEnumerable<ErrorCountResponse> errors) =>
            SumByOperation(operations.Select(operation => (operation.Key, OperationCounters.Of(operation.Value))).Concat(
                from error in errors
                where error.Portal is null || error.Portal != ignoredPortalId
                select (error.Operation, OperationCounters.OfErrors(error.Status, error.Count))));
    }

    private static ImmutableSortedDictionary<string, long> SumByCause(IEnumerable<KeyValuePair<string, long>> counts) =>
        counts.GroupBy(cause => cause.Key, cause => cause.Value, StringComparer.Ordinal)
            .ToImmutableSortedDictionary(cause => cause.Key, cause => cause.Sum(), StringComparer.Ordinal);

    private static ImmutableSortedDictionary<string, long> IncreaseByCause(
        ImmutableSortedDictionary<string, long> now, ImmutableSortedDictionary<string, long> earlier) => now.ToImmutableSortedDictionary(
        cause => cause.Key, cause => Math.Max(0, cause.Value - earlier.GetValueOrDefault(cause.Key)), StringComparer.Ordinal);
}

/// <summary>The gauges of one or more nodes at a point in time.</summary>
/// <param name="HintsPending">The number of hints stored for unreachable members.</param>
/// <param name="LiveKeys">The number of keys with at least one value, counted once per replica.</param>
/// <param name="Tombstones">The number of keys whose values are all deleted.</param>
/// <param name="SizeBytes">The size of the stores, in bytes.</param>
/// <param name="Conflicts">The number of keys with siblings, counted once per replica.</param>
public sealed record ActivityGauges(long HintsPending, long LiveKeys, long Tombstones, long SizeBytes, long Conflicts)
{
    /// <summary>An instance with all gauges at zero.</summary>
    public static ActivityGauges None { get; } = new(0, 0, 0, 0, 0);

    /// <summary>The number of open streams and long polls.</summary>
    public long OpenWatches { get; init; }

    /// <summary>The resource usage of one node; null for a sum, and if the node has not reported it.</summary>
    public ResourceGauges? Resources { get; init; }

    internal static ActivityGauges Of(StatsResponse stats) =>
        new(stats.Hints.Pending.Values.Sum(), stats.Store.LiveKeys, stats.Store.Tombstones, stats.Store.SizeBytes, stats.Store.Conflicts)
        {
            OpenWatches = stats.Requests?.OpenWatches ?? 0,
        };

    internal static ActivityGauges Sum(IReadOnlyCollection<ActivityGauges> parts) => new(
        parts.Sum(part => part.HintsPending),
        parts.Sum(part => part.LiveKeys),
        parts.Sum(part => part.Tombstones),
        parts.Sum(part => part.SizeBytes),
        parts.Sum(part => part.Conflicts))
    {
        OpenWatches = parts.Sum(part => part.OpenWatches),
    };
}

/// <summary>A node's resource usage. A value is null if the node's system does not report it.</summary>
/// <param name="CpuPercent">The average CPU usage of the last minute, as a percentage of the node's limit.</param>
/// <param name="HostCpuPercent">The same for all processes and processors of the node's machine.</param>
/// <param name="MemoryBytes">The working set.</param>
/// <param name="FreeDiskBytes">The free space on the volume of the data directory.</param>
public sealed record ResourceGauges(double? CpuPercent, double? HostCpuPercent, double? MemoryBytes, double? FreeDiskBytes)
{
    internal static ResourceGauges Of(DiagnosticsResponse node) => new(
        100 * node.Process.CpuCores.Used / node.Process.CpuCores.Limit,
        100 * node.Process.HostCpuShare,
        node.Process.MemoryBytes.Used,
        node.Disk?.SpaceBytes.Limit - node.Disk?.SpaceBytes.Used);
}
