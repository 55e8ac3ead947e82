using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.Admin;

/// <summary>Lists keys of the whole cluster, a page at a time.</summary>
internal sealed class KeysReport(RunningNode running, NodeOptions options, TimeProvider time)
{
    /// <summary>The page size if the request specifies no limit.</summary>
    internal const int DefaultLimit = 50;

    /// <summary>Returns one page of the cluster's keys as an HTTP result, or an error response if they cannot be listed.</summary>
    /// <exception cref="OperationCanceledException">The caller has disconnected.</exception>
    internal async Task<IResult> ReadAsync(ScanRange range, int limit, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(TimeSpan.FromMilliseconds(options.RequestTimeoutMs), time);
        var page = await running.Node.Keys.ListKeysAsync(range, limit, ScanEffort.Quick, deadline, cancellationToken);
        if (page.IsClusterTimeUnknown)
        {
            return new ProblemResult(Problem.ClusterTimeUnknown);
        }

        return Results.Ok(new KeysResponse
        {
            Keys = [.. page.Keys.Select(listed => new ListedKeyResponse(
                listed.Key.ToString(), listed.SiblingCount, listed.SizeBytes, DateTimeOffset.FromUnixTimeMilliseconds(listed.ChangedAtMs))
                {
                    ExpiresAt = StoredExpiry.ToTime(listed.ExpiresAtMs),
                })],
            Next = page.ContinueAfter?.ToString(),
            MissingPartitions = page.MissingPartitions,
            IsReversed = range.IsReversed,
        });
    }
}
