using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transfers;

/// <summary>
/// Ensures that a partition's owners hold all of this node's records of that partition. For each page of records, it sends each owner the
/// records' digests, and then the records that the owner lacks or stores in a different version. Records that are corrupt on this node are
/// skipped.
/// </summary>
internal sealed class RecordHandoff(NodeContext node, LocalRecords records, ReplicaClient replicas)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Pushes a partition's records to the owners that lack them, so that the local copies can be deleted.</summary>
    /// <param name="view">The view that the handoff uses.</param>
    /// <param name="ownerIds">
    /// The owners that must hold the records. If this is empty, the handoff fails unless there are no records.
    /// </param>
    /// <param name="deleteAsync">
    /// Deletes the local copies of one page's records that all those owners have confirmed, and returns how many it deleted.
    /// </param>
    /// <param name="throttle">The calling loop's throttle.</param>
    internal async Task<HandoffResult> PushAsync(
        ClusterView view,
        int partition,
        ImmutableArray<string> ownerIds,
        Func<IReadOnlyList<KeyValuePair<Key, StoredRecord>>, Task<int>> deleteAsync,
        BackgroundThrottle throttle,
        CancellationToken stopping)
    {
        var areAllConfirmed = true;
        var confirmedCount = 0;
        var deletedCount = 0;
        Key? after = null;
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var page = await records.ReadPageAsync(partition, after, node.Options.Capacity.MaxDigestsPerComparison, stopping);
            if (page.Count > 0)
            {
                if (ownerIds.IsEmpty)
                {
                    return new(IsComplete: false, confirmedCount, deletedCount);
                }

                var confirmed = await PushPageAsync(view, ownerIds, partition, after, page, stopping);
                confirmedCount += confirmed.Count;
                deletedCount += await deleteAsync(confirmed);
                areAllConfirmed &= confirmed.Count == page.Count;
                await throttle.PauseAfterStepAsync(started, stopping);
            }

            if (page.Count == 0 || node.Members.Current.RingEpoch != view.RingEpoch)
            {
                return new(IsComplete: areAllConfirmed && node.Members.Current.RingEpoch == view.RingEpoch, confirmedCount, deletedCount);
            }

            after = page[^1].Key;
        }
    }

    /// <summary>Sends each owner of the partition those records of one page that it lacks.</summary>
    /// <returns>The records of the page that every owner now holds.</returns>
    private async Task<IReadOnlyList<KeyValuePair<Key, StoredRecord>>> PushPageAsync(
        ClusterView view, ImmutableArray<string> ownerIds, int partition, Key? after, IReadOnlyList<KeyValuePair<Key, StoredRecord>> page,
        CancellationToken stopping)
    {
        var versions = page.Select(pair => KeyValuePair.Create(pair.Key, pair.Value.Versions)).ToArray();
        var confirmedByAll = page;
        foreach (var ownerId in ownerIds)
        {
            var confirmed = await SendMissingAsync(view, ownerId, partition, after, versions, stopping);
            confirmedByAll = [.. confirmedByAll.Where(pair => confirmed.Contains(pair.Key))];
        }

        return confirmedByAll;
    }

    /// <summary>Sends an owner those records that it lacks, of a page that starts after the given key.</summary>
    /// <returns>The keys of the page whose records the owner now holds.</returns>
    internal async Task<HashSet<Key>> SendMissingAsync(
        ClusterView view, string ownerId, int partition, Key? after, KeyValuePair<Key, DottedVersionVectorSet>[] page,
        CancellationToken stopping)
    {
        var digests = page.Select(pair => new KeyDigest(pair.Key, RecordDigest.Of(pair.Key, pair.Value))).ToImmutableArray();
        var request = new CompareKeys(partition, HashTree.AllLeaves, after, UpTo: page[^1].Key, digests);
        var response = await replicas.RequestAsync(view, ownerId, request, Deadline.After(RequestTimeout, node.Time), stopping);
        if (response is not KeysCompared compared)
        {
            return [];
        }

        var confirmed = compared.SelectKeysInSync(page.Select(pair => pair.Key)).ToHashSet();
        var unconfirmed = page.Select(pair => pair.Key).Where(key => !confirmed.Contains(key)).ToList();
        foreach (var batch in unconfirmed.Chunk(node.Options.MaxHandoffInFlight))
        {
            var arrived = await Task.WhenAll(batch.Select(key => SendAsync(view, ownerId, key, stopping)));
            confirmed.UnionWith(batch.Where((_, i) => arrived[i]));
        }

        return confirmed;
    }

    /// <summary>
    /// Sends one record to an owner. Retries after a pause if the owner is overloaded, or rejects the message as too old. Each attempt
    /// reads the record again, because receivers reject a record that was read longer ago than the message lifetime.
    /// </summary>
    /// <returns>Whether the owner has merged the record.</returns>
    private async Task<bool> SendAsync(ClusterView view, string ownerId, Key key, CancellationToken stopping)
    {
        for (var attempt = 0; attempt < node.Options.Capacity.MaxHandoffAttemptsPerRecord; attempt++)
        {
            var readAt = node.Time.GetTimestamp();
            if (await records.ReadAsync(key, stopping) is not { } current)
            {
                return false;
            }

            var mergeResponse = await replicas.MergeAsync(
                view, ownerId, key, current.Versions, MergeCause.Handoff, readAt, Deadline.After(RequestTimeout, node.Time));
            if (mergeResponse is ReplicaMerged)
            {
                node.Statistics.CountOrphanedRecordTransferred();
                return true;
            }

            if (mergeResponse is not PeerFailure { Kind: PeerFailureKind.Overloaded or PeerFailureKind.Stale })
            {
                return false;
            }

            await Task.Delay(ReplicaClient.OverloadRetryDelay, node.Time, stopping);
        }

        return false;
    }
}

/// <summary>The result of pushing a partition's records to its owners.</summary>
/// <param name="IsComplete">True if the owners hold every record; false if the handoff must be retried.</param>
/// <param name="ConfirmedCount">The number of records that all owners have confirmed.</param>
/// <param name="DeletedCount">The number of confirmed records whose local copies were deleted.</param>
internal readonly record struct HandoffResult(bool IsComplete, int ConfirmedCount, int DeletedCount);
