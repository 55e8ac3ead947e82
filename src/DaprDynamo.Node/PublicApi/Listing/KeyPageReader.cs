using System.Collections.Immutable;
using System.Globalization;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>Reads pages of keys for lists and for deletes by prefix. It never returns a page from which keys could be missing.</summary>
internal sealed class KeyPageReader(NodeOptions options, RunningNode running, TimeProvider time)
{
    internal Deadline NewDeadline() => Deadline.After(TimeSpan.FromMilliseconds(options.RequestTimeoutMs), time);

    /// <summary>
    /// Returns whether half of the request timeout has passed. The caller should then return a partial result instead of reading more.
    /// </summary>
    internal bool IsHalfOfTimeoutUsed(Deadline deadline) => deadline.Remaining(time).TotalMilliseconds < options.RequestTimeoutMs / 2.0;

    /// <summary>
    /// Reads the next page. It can be short or empty even if more keys follow, because scanning past many tombstones takes time.
    /// </summary>
    /// <param name="range">The range of keys.</param>
    /// <param name="limit">The maximum number of keys.</param>
    /// <param name="effort">Whether the page may include keys that have been deleted.</param>
    /// <param name="deadline">The request's deadline.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    /// <returns>The keys and the key after which the next page starts (null after the last page), or the problem.</returns>
    internal async Task<(ImmutableArray<ListedKey> Keys, Key? Next, Problem? Problem)> ReadAsync(
        ListRequest range, int limit, ScanEffort effort, Deadline deadline, CancellationToken cancellationToken)
    {
        if (running.Node.NotServingReason is { } reason)
        {
            return ([], null, Problem.NotServing(reason));
        }

        var keys = ImmutableArray.CreateBuilder<ListedKey>();
        var next = range.After;
        do
        {
            var page = await running.Node.Keys.ListKeysAsync(
                range.Prefix, next, Math.Min(limit - keys.Count, KeyService.MaxKeysPerPage), effort, deadline, cancellationToken);
            if (!page.PartitionsBelowReadQuorum.IsEmpty)
            {
                // Return the keys so far as a short page. If the failure persists, the request for the next page reports it.
                var problem = page.IsClusterTimeUnknown ? Problem.ClusterTimeUnknown : IncompletePageProblem(page);
                return keys.Count > 0 ? (keys.ToImmutable(), next, null) : ([], null, problem);
            }

            keys.AddRange(page.Keys);
            next = page.ContinueAfter;
        }
        while (next is not null && keys.Count < limit && !IsHalfOfTimeoutUsed(deadline));
        return (keys.ToImmutable(), next, null);
    }

    private Problem IncompletePageProblem(KeyPage page)
    {
        var partitions = running.Membership.Current.Settings.Space.Count;
        return new(504, ProblemTypes.QuorumNotReached, string.Create(
            CultureInfo.InvariantCulture,
            $"Too few replicas responded for {page.PartitionsBelowReadQuorum.Length} of the {partitions} partitions, so the list could be "
            + $"incomplete. Try again shortly."));
    }
}
