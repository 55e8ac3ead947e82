using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>The result of one delete-by-prefix request.</summary>
/// <param name="Count">The number of keys deleted, or counted in a dry run.</param>
/// <param name="Next">The key after which to continue; null if no keys remain.</param>
/// <param name="Problem">The error that stopped the request; null if there was none.</param>
internal readonly record struct PrefixDeleteResult(long Count, Key? Next, Problem? Problem)
{
    /// <summary>Whether an index has served a count's filter on every replica.</summary>
    internal bool IsIndexed { get; init; }
}

/// <summary>
/// Deletes or counts the keys of a range, page by page, until half of the request timeout has passed. The client repeats the request to
/// continue. A repeated delete is safe, because deleted keys are no longer listed.
/// </summary>
internal sealed class PrefixDeleter(ListPageReader pages, RunningNode running, AuditEvents audit)
{
    private const int DeletedKeysPerPage = 200;

    /// <summary>The number of deletes that share their messages. It is low, so that other clients are barely slowed down.</summary>
    private const int BatchSize = 32;

    private static readonly Problem NoMajority = new(
        503, ProblemTypes.NoMajority, "A majority of some keys' replicas could not be reached, or a transaction kept a key locked.")
    {
        RetryAfterSeconds = 1,
    };

    internal async Task<PrefixDeleteResult> RunAsync(
        ListRequest request, AdmissionScope scope, string caller, CancellationToken cancellationToken)
    {
        // Keep the count outside the try block, so that the audit log reports the deleted keys even if the client disconnects.
        var deleted = 0L;
        var outcome = "Interrupted";
        try
        {
            var result = await RunPagesAsync(request, scope, count => deleted += count, cancellationToken);
            outcome = result switch
            {
                { Problem: not null } => "Failed",
                { Next: not null } => "Partial",
                _ => "Complete",
            };
            return result;
        }
        finally
        {
            if (!request.OnlyCounts)
            {
                audit.PrefixDeleted(request.Range, deleted, outcome, caller);
            }
        }
    }

    private async Task<PrefixDeleteResult> RunPagesAsync(
        ListRequest request, AdmissionScope scope, Action<int> onDeleted, CancellationToken cancellationToken)
    {
        var effort = request.OnlyCounts ? ScanEffort.Thorough : ScanEffort.Candidates;
        var pageSize = request.OnlyCounts ? KeyService.MaxKeysPerPage : DeletedKeysPerPage;
        var count = 0L;
        var isIndexed = true;
        var next = request.Range.After;
        do
        {
            // Acquire a permit per page rather than per request, so that other bulk work gets its turn between pages.
            var isAdmitted = await scope.TryAdmitAsync(Demand.OfPage(pageSize, isFiltered: request.Filter is not null));
            if (!isAdmitted)
            {
                return Stopped(count, next, Problem.Overloaded);
            }

            var deadline = scope.Deadline;
            var rest = request with { Range = request.Range.ContinueAfter(next) };
            var scanned = await pages.ReadAsync(rest, pageSize, effort, deadline, cancellationToken);
            if (!scanned.TryGet(out var page, out var problem))
            {
                // The page's keys are untouched, so a client may safely delete them in another way.
                var lacksMajority = request is { Consistency.IsStrong: true, OnlyCounts: false }
                    && problem.Type == ProblemTypes.QuorumNotReached;
                return Stopped(count, next, lacksMajority ? NoMajority.WithUnresponsive(problem.UnresponsiveIds) : problem);
            }

            var (keys, after, _, _) = page;
            if (request.OnlyCounts)
            {
                count += keys.Count;
                isIndexed &= page.IsIndexed;
            }
            else
            {
                var (deleted, failedAt, failure) = await DeleteAsync(keys, request.Consistency, onDeleted, deadline, cancellationToken);
                count += deleted;
                if (failure is not null)
                {
                    return Stopped(count, failedAt > 0 ? keys[failedAt - 1].Key : next, failure);
                }
            }

            next = after;
        }
        while (next is not null && !pages.IsHalfOfTimeoutUsed(scope.Deadline));
        return new(count, next, Problem: null) { IsIndexed = isIndexed };

        // Builds the result of a prefix delete that stopped early. If the error is a 503 and some keys were already deleted, it reports a
        // partial success instead of the error, and the client continues from the returned key.
        PrefixDeleteResult Stopped(long count, Key? next, Problem problem) =>
            new(count, next, count > 0 && next is not null && problem.Status == StatusCodes.Status503ServiceUnavailable ? null : problem);
    }

    /// <summary>Deletes keys in batches. These start in key order, and none starts after a failure.</summary>
    /// <returns>The number of keys that had a value, the index of the first failure (-1 if none), and the problem to report.</returns>
    private async Task<(long Deleted, int FailedAt, Problem? Failure)> DeleteAsync(
        IReadOnlyList<ListedKey> keys, ListConsistency consistency, Action<int> onDeleted, Deadline deadline,
        CancellationToken cancellationToken)
    {
        var results = new List<OperationResult>(keys.Count);
        foreach (var batch in keys.Select(static listed => listed.Key).Chunk(BatchSize))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var batchResults = await DeleteBatchAsync(batch, consistency, deadline);
            results.AddRange(batchResults);
            onDeleted(batchResults.Count(IsDeleted));
            if (batchResults.Any(IsFailure))
            {
                break;
            }
        }

        var problem = FailureToReport(results) is { } failure
            ? ProblemOf(keys[results.FindIndex(result => ReferenceEquals(result, failure))].Key, failure, consistency)
            : null;
        return (results.Count(IsDeleted), results.FindIndex(IsFailure), problem);

        static bool IsDeleted(OperationResult result) => result.Status == OperationStatus.Deleted;
    }

    /// <summary>A batch continues if the client disconnects, so that the audit log counts its keys.</summary>
    private async Task<IReadOnlyList<OperationResult>> DeleteBatchAsync(Key[] keys, ListConsistency consistency, Deadline deadline)
    {
        var deletes = Array.ConvertAll(keys, key => WriteKey.Delete(key, consistency.Quorum, seen: null) with
        {
            IsLinearizable = consistency.IsStrong,
            NotAfterMs = consistency.NotAfterMs,
        });
        var results = await running.Node.Keys.ExecuteAllAsync(deletes, maxReadSizeBytes: 0, deadline, CancellationToken.None);

        // Without a majority, "not found" may come from fallbacks, so those keys need a closer look.
        return await Task.WhenAll(results.Select((result, i) => result is { Status: OperationStatus.NotFound, IsOrdered: false }
            ? running.Node.Keys.DeleteListedKeyAsync(keys[i], consistency, deadline, CancellationToken.None)
            : Task.FromResult(result)));
    }

    /// <summary>
    /// Selects which failed delete to report to the client. One that may still take effect comes first, and rejected ones
    /// come last, because a 503 tells the client that the failed deletes have changed nothing.
    /// </summary>
    /// <returns>The failure; null if there is none.</returns>
    internal static OperationResult? FailureToReport(IEnumerable<OperationResult?> results) => results.Where(IsFailure)
        .OrderBy(static result => result!.Status is OperationStatus.Overloaded or OperationStatus.NotServing or OperationStatus.TooLate)
        .ThenBy(static result => result!.Effect == OperationEffect.None)
        .FirstOrDefault();

    private static bool IsFailure(OperationResult? result) =>
        result is { Status: not (OperationStatus.Deleted or OperationStatus.NotFound or OperationStatus.ConditionFailed) };

    private Problem ProblemOf(Key key, OperationResult result, ListConsistency consistency) =>
        DescribeFailure(key, result, consistency).WithUnresponsive(running.Node.Keys.FindUnresponsiveReplicas(key, result));

    private Problem DescribeFailure(Key key, OperationResult result, ListConsistency consistency) => result.Status switch
    {
        OperationStatus.QuorumNotReached when consistency.IsStrong && result.Effect == OperationEffect.None => NoMajority,
        OperationStatus.Overloaded => Problem.Overloaded with { Detail = "The node is overloaded." },
        OperationStatus.TooLate => Problem.TooLate with { Detail = $"The cluster time has reached '{KeyApi.NotAfterHeader}'." },
        OperationStatus.NotServing when result.IsClusterTimeUnknown =>
            Problem.ClusterTimeUnknown with { Detail = Problem.ClusterTimeUnknownReason },
        OperationStatus.NotServing => Problem.NotServing(running.Node.NotServingReason ?? running.Node.TransportOutageReason),
        OperationStatus.StoreFull => new(507, ProblemTypes.StoreFull, "A node's disk is full."),
        OperationStatus.Failed => Problem.Internal,
        _ => new(504, ProblemTypes.QuorumNotReached,
            $"The delete of one key failed. {QuorumFailure.Of(key, consistency.IsStrong, result, running).Reason}"),
    };
}
