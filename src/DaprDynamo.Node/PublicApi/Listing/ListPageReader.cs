using System.Globalization;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>
/// Reads pages of keys for lists and for deletes by prefix. It never returns a page from which keys could be missing, except to a listing
/// of all replicas, which reports that to the client.
/// </summary>
internal sealed class ListPageReader(NodeOptions options, RunningNode running, TimeProvider time)
{
    /// <summary>Counts the members' hints and lost records, within a quarter of the remaining time.</summary>
    internal Task<PendingHintCount> CountHintsAsync(Deadline deadline, CancellationToken cancellationToken) =>
        running.Node.Keys.CountHintsAsync(Deadline.After(deadline.Remaining(time) / 4, time), cancellationToken);

    /// <summary>
    /// Returns whether half of the request timeout has passed. The caller should then return a partial result instead of reading more.
    /// </summary>
    internal bool IsHalfOfTimeoutUsed(Deadline deadline) => deadline.Remaining(time).TotalMilliseconds < options.RequestTimeoutMs / 2.0;

    /// <summary>
    /// Reads the next page. It can be short or empty even if more keys follow, because scanning past many tombstones takes time.
    /// </summary>
    /// <param name="request">The range of keys.</param>
    /// <param name="limit">The maximum number of keys and folders.</param>
    /// <param name="effort">Whether the page may include keys that have been deleted.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    internal async Task<OrProblem<ScannedPage>> ReadAsync(
        ListRequest request, int limit, ScanEffort effort, Deadline deadline, CancellationToken cancellationToken)
    {
        if (running.Node.NotServingReason is { } reason)
        {
            return Problem.NotServing(reason);
        }

        Key[] delimiters = request.Delimiter is null ? [] : [request.Delimiter];
        var range = request.Range;
        var page = new KeyPageBuilder<ListedKey>(range.Prefix, delimiters, range.After, limit, static listed => listed.Key);
        var isIndexed = true;
        do
        {
            var batchSize = Math.Min(page.BatchSize, KeyService.MaxKeysPerPage);
            var batch = await running.Node.Keys.FindKeysAsync(
                range.ContinueAfter(page.ScanAfter), request.Filter, batchSize, effort, request.Consistency, deadline, cancellationToken);
            if (batch.PartitionsBelowReadQuorum.IsEmpty)
            {
                page.Add(batch.Keys, batch.ContinueAfter);
                isIndexed &= batch.IsIndexed;
            }
            else if (page.Count > 0)
            {
                // Return the entries so far as a short page. If the failure persists, the request for the next page reports it.
                break;
            }
            else
            {
                return IncompletePageProblem(batch);
            }
        }
        while (!page.IsFinished && !(page.HasAdvanced && IsHalfOfTimeoutUsed(deadline)));
        return new ScannedPage(page.Keys, page.Next, ChangesFrom: null, deadline) { Folders = page.Folders, IsIndexed = isIndexed };
    }

    /// <summary>
    /// Reads the next page from every replica that responds. The keys may include deleted ones. The hints are counted first: a hint that is
    /// delivered between the two steps is then found by the scan, whereas in the opposite order both steps could miss its write.
    /// </summary>
    internal async Task<OrProblem<ScannedPage>> ReadFromAllReplicasAsync(
        ListRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (running.Node.NotServingReason is { } reason)
        {
            return Problem.NotServing(reason);
        }

        var hints = await CountHintsAsync(deadline, cancellationToken);
        var coverage = new ReplicaCoverage(running.Node.ClusterId!, hints);
        var keys = new List<ListedKey>();
        var next = request.Range.After;
        do
        {
            var limit = Math.Min(request.Limit - keys.Count, KeyService.MaxKeysPerPage);
            var page = await running.Node.Keys.ListKeysAsync(
                request.Range.ContinueAfter(next), limit, ScanEffort.AllReplicas, deadline, cancellationToken);

            // A scan to which no member responded has no position to continue from, and would look like the end of the listing.
            if (page.MissingPartitions.Length == running.Membership.Current.Settings.Space.Count)
            {
                return IncompletePageProblem(page);
            }

            coverage.AddScan(page);
            keys.AddRange(page.Keys);
            next = page.ContinueAfter;
        }
        while (next is not null && keys.Count < request.Limit && !IsHalfOfTimeoutUsed(deadline));
        return new ScannedPage(keys, next, ChangesFrom: null, deadline) { Coverage = coverage };
    }

    private Problem IncompletePageProblem(KeyPage page) =>
        DescribeIncompletePage(page).WithUnresponsive(running.Node.Keys.FindUnresponsiveReplicas(page.PartitionsBelowReadQuorum));

    private Problem DescribeIncompletePage(KeyPage page)
    {
        if (page.IsClusterTimeUnknown)
        {
            return Problem.ClusterTimeUnknown;
        }

        if (running.Node.TransportOutageReason is { } outage)
        {
            return Problem.NotServing(outage);
        }

        if (page.IsOverloaded)
        {
            return Problem.Overloaded with { Detail = "The nodes are too busy for the list, for example with filters. Try again shortly." };
        }

        var partitions = running.Membership.Current.Settings.Space.Count;
        return new(504, ProblemTypes.QuorumNotReached, string.Create(
            CultureInfo.InvariantCulture,
            $"Too few replicas responded for {page.PartitionsBelowReadQuorum.Length} of the {partitions} partitions, so the list could be "
            + $"incomplete. Try again shortly."));
    }
}
