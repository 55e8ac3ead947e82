using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Listing;

/// <summary>Executes a client's operation; see <see cref="KeyService"/>.</summary>
internal delegate Task<OperationResult> KeyOperationExecutor(
    KeyOperation operation, Deadline deadline, CancellationToken cancellationToken);

/// <summary>
/// Lists a range of the whole cluster's keys, one page at a time. <see cref="KeyCoverage"/> collects keys from R replicas of each
/// partition, and keys on which they disagree are resolved by a quorum read. Pages are independent: each contains every key of its range
/// that a read would have found throughout the request, even if members join or leave between pages.
/// </summary>
internal sealed class ClusterScan(
    NodeContext node, RingEpochTracker epochs, KeyCoverage coverage, FilterTurns turns, KeyOperationExecutor execute)
{
    /// <summary>Reads one page of keys.</summary>
    /// <param name="request">The key range and the page size. Its partitions are ignored.</param>
    /// <param name="effort">How complete the page must be.</param>
    /// <param name="consistency">Overrides R.</param>
    /// <param name="deadline">When to stop. Partitions that have not been read by then are reported as missing or uncertain.</param>
    internal async Task<KeyPage> ReadPageAsync(
        ListKeys request, ScanEffort effort, ListConsistency consistency, Deadline deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Pin the ring view: a ring change waits until no request uses the previous one.
            using var lease = epochs.AcquireViewLease();
            var page = await ReadPageAsync(lease.View, request, effort, consistency, deadline, cancellationToken);

            // Return the page, unless too few replicas listed some partitions and the ring changed during the listing. In that case,
            // members with the newer ring may have rejected the request, so retry with the new ring while time remains.
            var isComplete = page.PartitionsBelowReadQuorum.IsEmpty && page.UnreadReplicaIds.IsEmpty;
            if (isComplete || node.Members.Current.RingEpoch == lease.View.RingEpoch || deadline.HasPassed(node.Time))
            {
                return page;
            }
        }
    }

    /// <summary>
    /// Creates the read of a key that a listing returned. A fallback node that responds in place of a slow replica may lack the key, or
    /// still hold an old value as a former owner, and no watch event would correct that.
    /// </summary>
    internal static ReadKey ReadOf(Key key, ListConsistency consistency) =>
        new(key, consistency.Quorum) { IsLinearizable = consistency.IsStrong, UsesOnlyReplicas = !consistency.IsStrong };

    /// <summary>Turns the result of a <see cref="ReadOf">read</see> into a failure, unless R of the key's own replicas responded.</summary>
    internal static OperationResult Confirm(ClusterView view, Key key, ListConsistency consistency, OperationResult read)
    {
        // Fallback nodes take no part in Paxos, so a strong read needs no confirmation.
        var isUnconfirmed = !consistency.IsStrong
            && read.Status is OperationStatus.Found or OperationStatus.NotFound && !IsConfirmedByReplicas(view, key, consistency, read);
        return isUnconfirmed ? read with { Status = OperationStatus.QuorumNotReached } : read;
    }

    /// <summary>Reads a key from all of its replicas that respond.</summary>
    /// <param name="downNodeIds">Replicas that the read does not wait for, because the caller already reports them as unread.</param>
    /// <param name="deadline">When to stop.</param>
    /// <returns>The result, and the other replicas that did not contribute to it.</returns>
    internal async Task<(OperationResult Result, ImmutableArray<string> UnreadReplicaIds)> ReadFromAllReplicasAsync(
        Key key, IReadOnlySet<string> downNodeIds, Deadline deadline, CancellationToken cancellationToken)
    {
        var skippedIds = new HashSet<string>(downNodeIds, StringComparer.Ordinal);
        var retries = 0;
        while (true)
        {
            // The first retry waits for all replicas again, because a fallback node may have responded in place of a replica that was only
            // slow. Each further retry waits for one replica fewer.
            var wanted = node.Members.Current.PreferenceListOf(key).ReplicaIds.RemoveAll(skippedIds.Contains);
            var quorum = Math.Max(1, wanted.Length - Math.Max(0, retries - 1));
            var result = await execute(new ReadKey(key, quorum), deadline, cancellationToken);
            var unread = wanted.RemoveAll(result.Responders.Contains);

            // A node that was reported as down may have responded in place of a wanted replica. The retry then waits for both.
            var hasSkippedNodeResponded = result.Responders.Any(skippedIds.Contains);
            var shouldRetry = result.Status switch
            {
                OperationStatus.Found or OperationStatus.NotFound => !unread.IsEmpty && (retries == 0 || hasSkippedNodeResponded),
                OperationStatus.QuorumNotReached => quorum > 1,
                _ => false,
            };
            if (!shouldRetry || deadline.HasPassed(node.Time))
            {
                return (result, unread);
            }

            skippedIds.ExceptWith(result.Responders);
            retries = hasSkippedNodeResponded ? 0 : retries + 1;
        }
    }

    /// <summary>Returns whether a read has succeeded with a response from every replica of its key.</summary>
    internal bool IsFromAllReplicas(Key key, OperationResult read) =>
        read is { Status: OperationStatus.Found or OperationStatus.NotFound, AreValuesOmitted: false }
        && node.Members.Current.PreferenceListOf(key).ReplicaIds.All(read.Responders.Contains);

    /// <summary>Deletes a key that a listing returned. "Not found" is reported only if R of the key's own replicas confirm it.</summary>
    internal async Task<OperationResult> DeleteListedKeyAsync(
        Key key, ListConsistency consistency, Deadline deadline, CancellationToken cancellationToken)
    {
        var delete = WriteKey.Delete(key, consistency.Quorum, seen: null) with { NotAfterMs = consistency.NotAfterMs };
        while (true)
        {
            var deleted = await execute(delete, deadline, cancellationToken);
            if (deleted.Status != OperationStatus.NotFound || IsConfirmedByReplicas(node.Members.Current, key, consistency, deleted))
            {
                return deleted;
            }

            // The delete found no value, but too few of the key's replicas (as opposed to fallbacks) responded to trust that. So read the
            // key. If it has a value, read repair copies it to the replicas that lack it, and the retried delete finds it.
            var read = await ReadListedKeyAsync(node.Members.Current, key, consistency, deadline, cancellationToken);
            if (read.Status != OperationStatus.Found)
            {
                return read;
            }

            if (deadline.HasPassed(node.Time))
            {
                return read with { Status = OperationStatus.QuorumNotReached };
            }
        }
    }

    private async Task<OperationResult> ReadListedKeyAsync(
        ClusterView view, Key key, ListConsistency consistency, Deadline deadline, CancellationToken cancellationToken) =>
        Confirm(view, key, consistency, await execute(ReadOf(key, consistency), deadline, cancellationToken));

    private async Task<KeyPage> ReadPageAsync(
        ClusterView view, ListKeys request, ScanEffort effort, ListConsistency consistency, Deadline deadline,
        CancellationToken cancellationToken)
    {
        var pages = await coverage.QueryAsync(view, request, effort, consistency, deadline, cancellationToken);
        var found = pages.GetSortedKeys();
        var isTruncated = found.Count > request.Limit;
        if (isTruncated)
        {
            found = [.. found.Take(request.Limit)];
        }

        var uncertain = Enumerable.Range(0, view.Settings.Space.Count)
            .Where(partition => coverage.LacksQuorum(view, pages, partition, consistency))
            .ToImmutableSortedSet();
        var keys = ImmutableArray.CreateBuilder<ListedKey>(found.Count);
        var isTimeUnknown = false;
        if (effort is ScanEffort.Candidates or ScanEffort.AllReplicas)
        {
            keys.AddRange(found.Select(one => one.Key));
        }
        else
        {
            var resolved = await RereadUnconfirmedKeysAsync(view, found, request.Filter, consistency, deadline, cancellationToken);
            foreach (var (key, failure) in resolved)
            {
                if (key is { } live)
                {
                    keys.Add(live);
                }

                if (failure is not null)
                {
                    uncertain = uncertain.Add(view.Settings.Space.PartitionOf(key!.Value.Key));
                    isTimeUnknown |= failure.IsClusterTimeUnknown;
                    pages.IsOverloaded |= failure.Status == OperationStatus.Overloaded;
                }
            }
        }

        return new KeyPage(
            keys.ToImmutable(),
            isTruncated ? found[^1].Key.Key : pages.LastKeyCoveredByAllPages,
            [.. Enumerable.Range(0, view.Settings.Space.Count).Where(partition => pages.GetMembersThatListed(partition).IsEmpty)])
        {
            PartitionsBelowReadQuorum = [.. uncertain],
            IsClusterTimeUnknown = isTimeUnknown,
            IsOverloaded = pages.IsOverloaded,
            IsIndexed = pages.IsIndexed,
            UnreadReplicaIds = effort == ScanEffort.AllReplicas ? FindUnreadReplicas(view, pages) : [],
        };
    }

    private static ImmutableArray<string> FindUnreadReplicas(ClusterView view, KeyPageMerger pages) =>
    [
        .. Enumerable.Range(0, view.Settings.Space.Count)
            .SelectMany(partition => view.ReadPlacement.PreferenceListOf(partition).ReplicaIds
                .Where(nodeId => !pages.GetMembersThatListed(partition).Contains(nodeId)))
            .Distinct(StringComparer.Ordinal),
    ];

    /// <summary>Whether R of the key's own replicas responded, so that at least one of them has seen every acknowledged write.</summary>
    private static bool IsConfirmedByReplicas(ClusterView view, Key key, ListConsistency consistency, OperationResult result)
    {
        var respondingReplicas = result.Responders.Count(view.PreferenceListOf(key).ReplicaIds.Contains);
        return respondingReplicas >= KeyCoverage.RequiredReplicas(view, view.Settings.Space.PartitionOf(key), consistency);
    }

    /// <summary>
    /// Resolves doubtful keys with a quorum read: those on which the replicas disagree, and those that seem to have expired, because
    /// their TTL may have been extended since they were listed. With a filter, siblings are doubtful too, because the one that matches may
    /// have expired, or have been replaced on another replica.
    /// </summary>
    /// <returns>The keys in order, with null for those without a matching value. An unreadable key comes with the failure.</returns>
    private async Task<(ListedKey? Key, OperationResult? Failure)[]> RereadUnconfirmedKeysAsync(
        ClusterView view, IReadOnlyList<(ListedKey Key, bool IsAgreed)> found, ValueFilter? filter, ListConsistency consistency,
        Deadline deadline, CancellationToken cancellationToken)
    {
        var resolved = new (ListedKey? Key, OperationResult? Failure)[found.Count];
        var toRead = new Queue<int>();
        var now = node.ClusterTime.Read();
        for (var i = 0; i < resolved.Length; i++)
        {
            var (listed, isAgreed) = found[i];
            var isLive = listed.ExpiresAtMs == 0 || (now.IsKnown && !now.HasPassed(listed.ExpiresAtMs));
            if (isAgreed && isLive && (filter is null || listed.SiblingCount == 1))
            {
                resolved[i] = (listed, null);
            }
            else
            {
                toRead.Enqueue(i);
            }
        }

        // A bounded number of readers share the queue. They may run on different threads.
        var readers = Math.Min(node.Options.Capacity.ConcurrentListReads, toRead.Count);
        await Task.WhenAll(Enumerable.Range(0, readers).Select(_ => RunReaderAsync()));
        return resolved;

        async Task RunReaderAsync()
        {
            while (Next() is { } next)
            {
                var (key, _) = found[next];
                var result = await ReadListedKeyAsync(view, key.Key, consistency, deadline, cancellationToken);
                result = filter is null ? result : (await turns.ApplyAsync([result], filter, deadline, cancellationToken))[0];
                resolved[next] = result.Status switch
                {
                    OperationStatus.Found => (ListedKey.Of(key.Key, result.Versions, key.ChangedAtMs), null),
                    OperationStatus.NotFound => (null, null),
                    _ => (key, result),
                };
            }
        }

        int? Next()
        {
            lock (toRead)
            {
                return toRead.TryDequeue(out var next) ? next : null;
            }
        }
    }
}
