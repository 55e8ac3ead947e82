using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Deletes the records of partitions that this node no longer owns (step 6 in <see cref="RingChangeCoordinator"/>). They remain after a
/// ring change, or after a request that used an old view. A record is deleted only when all current owners that are not down have confirmed
/// that they hold it. Those owners must be a majority and at least a write quorum.
/// </summary>
internal sealed class OrphanedRecordCleaner(
    NodeContext node,
    LocalRecords records,
    FailureDetector detector,
    RingChangeBarrier barrier,
    RecordHandoff handoff,
    OrphanedRegisterCleaner registers)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private readonly BackgroundThrottle _throttle = new(node.Time);

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var doneEpoch = ulong.MaxValue;
        var doneAt = 0L;
        while (true)
        {
            var view = node.Members.Current;
            var isDue = view.RingEpoch != doneEpoch
                || node.Time.GetElapsedTime(doneAt).TotalMilliseconds >= node.Options.ExchangeIntervalMs;
            if (isDue && !view.Ring.IsChanging && !node.Recovery.State.HasLostData
                && barrier.HaveAllFinishedOlderRequests(view))
            {
                try
                {
                    var isDone = await DeleteOrphansAsync(view, stopping);
                    if (isDone)
                    {
                        doneEpoch = view.RingEpoch;
                        doneAt = node.Time.GetTimestamp();
                    }

                    loop.CompletePass();
                }
                catch (StoreException failure)
                {
                    loop.FailPass();
                    node.Logger.LogWarning(failure, "Failed to delete local copies of records that now belong to other nodes; retrying");
                }
            }

            await loop.DelayAsync(view.RingEpoch == doneEpoch ? IdleInterval : PollInterval, stopping);
        }
    }

    /// <summary>Deletes the records of partitions that this node no longer owns, once the current owners hold them.</summary>
    /// <returns>Whether no such record remains.</returns>
    private async Task<bool> DeleteOrphansAsync(ClusterView view, CancellationToken stopping)
    {
        var areAllDeleted = true;
        var count = 0;
        var notOwned = Enumerable.Range(0, view.Settings.Space.Count).Where(partition => !view.IsReplica(node.SelfId, partition));
        foreach (var partition in notOwned)
        {
            var ownerIds = GetRequiredOwners(view, partition);
            var pushed = await handoff.PushAsync(
                view, partition, ownerIds, confirmed => DeleteConfirmedAsync(view, confirmed), _throttle, stopping);
            areAllDeleted &= pushed.IsComplete && pushed.DeletedCount == pushed.ConfirmedCount;
            count += pushed.DeletedCount;
            if (node.Members.Current.RingEpoch != view.RingEpoch)
            {
                return false;
            }

            await registers.DeleteOrphansAsync(view, partition, _throttle, stopping);
        }

        if (count > 0)
        {
            node.Logger.LogInformation("{NodeId} deleted its copies of {Records} records that now belong to other nodes", node.SelfId,
                count);
        }

        return areAllDeleted;
    }

    /// <summary>Deletes records that the owners have confirmed, unless the record or the ring has changed since.</summary>
    /// <returns>The number of deleted records.</returns>
    private async Task<int> DeleteConfirmedAsync(ClusterView view, IReadOnlyList<KeyValuePair<Key, StoredRecord>> confirmed)
    {
        // Delete concurrently, so that the page shares one fsync.
        var areDeleted = await Task.WhenAll(confirmed.Select(pair => records.RemoveAsync(
            pair.Key,
            current => current.Versions.Equals(pair.Value.Versions) && node.Members.Current.RingEpoch == view.RingEpoch).AsTask()));
        return areDeleted.Count(static isDeleted => isDeleted);
    }

    /// <summary>
    /// Returns the partition's current owners that must hold a record before this node may delete its own copy. These are all owners except
    /// those that count as down.
    /// </summary>
    /// <returns>
    /// The owners. Empty, meaning that nothing may be deleted yet, if they are fewer than a majority or the write quorum, or if one of them
    /// is suspected of having failed.
    /// </returns>
    private ImmutableArray<string> GetRequiredOwners(ClusterView view, int partition)
    {
        var owners = view.ReadPlacement.PreferenceListOf(partition).ReplicaIds;
        var notDown = owners.RemoveAll(barrier.IsDown);
        var needed = Math.Max(Majority.Of(owners.Length), Math.Min(owners.Length, view.Settings.Quorum.WriteQuorum));
        return notDown.Length < needed || notDown.Any(detector.IsSuspect) ? [] : notDown;
    }
}
