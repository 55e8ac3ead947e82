using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Purges the data of a directory that was restored from a backup. Its records may have been deleted since, and their tombstones reaped, so
/// keeping them would resurrect deleted values. The same applies to its hints and its accepted Paxos proposals. A partition is purged only
/// if another replica has a complete copy. If all replicas were restored from backups, the records are kept, because no better copy exists.
/// </summary>
internal sealed class RestoredDataPurger(
    NodeContext node, LocalRecords records, RegisterStore registers, HintStore hints, ReplicaClient replicas)
{
    /// <summary>How long to wait for unresponsive replicas, as a multiple of the startup sync timeout.</summary>
    private const int SyncTimeoutMultiplier = 10;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The greatest possible key. Pulling the records after it tests whether a replica has a partition, without transferring any records.
    /// </summary>
    private static readonly Key GreatestPossibleKey = Key.FromText(string.Concat(Enumerable.Repeat("\U0010FFFF", Key.MaxSizeBytes / 4)));

    /// <summary>
    /// Discards data that was restored from a backup: deletes this node's records, Paxos state and hints in every partition of which
    /// another replica has a complete copy.
    /// </summary>
    /// <param name="view">The cluster view, including the member record that peers hold for this node, which is newer than the
    /// backup's.</param>
    /// <param name="stopping">Cancels the operation.</param>
    internal async Task PurgeAsync(ClusterView view, CancellationToken stopping)
    {
        var deadline =
            Deadline.After(TimeSpan.FromMilliseconds((double)node.Options.MembershipSyncTimeoutMs * SyncTimeoutMultiplier), node.Time);
        var hasOtherCopy = new Dictionary<int, bool>();
        for (var partition = 0; partition < view.Settings.Space.Count; partition++)
        {
            await PurgeRecordsAsync(partition, MayPurgeAsync, stopping);
            await PurgeRegistersAsync(partition, MayPurgeAsync, stopping);
        }

        var hintCounts = await hints.CountAsync();
        foreach (var ownerId in hintCounts.Keys)
        {
            await PurgeHintsAsync(ownerId, MayPurgeAsync, stopping);
        }

        var kept = hasOtherCopy.Values.Count(exists => !exists);
        if (kept > 0)
        {
            node.Logger.LogWarning(
                "Values that were deleted after the backup was taken may reappear in {Partitions} partitions. "
                + "No other replica has a complete copy of those partitions, so the node keeps the records from the restored backup",
                kept);
        }

        // Returns whether another replica has a complete copy of a partition, so that the restored data may be deleted. The answer is
        // cached, so the replicas are asked at most once per partition.
        async Task<bool> MayPurgeAsync(int partition)
        {
            if (!hasOtherCopy.TryGetValue(partition, out var exists))
            {
                exists = await HasCompleteCopyElsewhereAsync(view, partition, deadline, stopping);
                hasOtherCopy[partition] = exists;
            }

            return exists;
        }
    }

    private async Task PurgeRecordsAsync(int partition, Func<int, Task<bool>> mayPurgeAsync, CancellationToken stopping)
    {
        Key? after = null;
        while (true)
        {
            var page = await records.ReadPageAsync(partition, after, node.Options.Capacity.MaxRecordsPerPage, stopping);
            if (page.Count == 0 || !await mayPurgeAsync(partition))
            {
                return;
            }

            await Task.WhenAll(page.Select(pair => records.RemoveAsync(pair.Key, _ => true).AsTask()));
            after = page[^1].Key;
        }
    }

    private async Task PurgeRegistersAsync(int partition, Func<int, Task<bool>> mayPurgeAsync, CancellationToken stopping)
    {
        while (true)
        {
            var page = await registers.ReadPageAsync(partition, after: null, node.Options.Capacity.MaxRecordsPerPage, stopping);
            if (page.Count == 0 || !await mayPurgeAsync(partition))
            {
                return;
            }

            // Delete the Paxos registers. Dropping their promises is safe, because the node does not vote in Paxos until it has copied the
            // other replicas' registers.
            await Task.WhenAll(page.Select(pair => DeleteKeyAsync(pair.Key)));
        }
    }

    private async Task PurgeHintsAsync(string ownerId, Func<int, Task<bool>> mayPurgeAsync, CancellationToken stopping)
    {
        var after = 0L;
        while (true)
        {
            // Corrupt hints are dropped as they are read, because they cannot be delivered.
            var (page, _) = await hints.ReadPageDroppingCorruptAsync(ownerId, after, node.Options.Capacity.MaxRecordsPerPage, stopping);
            if (page.Count == 0)
            {
                return;
            }

            foreach (var hint in page)
            {
                if (await mayPurgeAsync(node.Space.PartitionOf(hint.Key)))
                {
                    await hints.UpdateHintAsync(ownerId, hint.Key, _ => null);
                }
            }

            after = page[^1].Sequence;
        }
    }

    private async Task DeleteKeyAsync(Key key)
    {
        // If the key's record is corrupt, clear it first, because the removal below would fail on a corrupt record.
        await records.ReplaceCorruptAsync(key, null);
        await records.RemoveWithRegisterAsync(key, _ => true);
    }

    /// <summary>
    /// Returns whether another replica has a complete copy of a partition. Retries unresponsive replicas until the deadline.
    /// </summary>
    private async Task<bool> HasCompleteCopyElsewhereAsync(ClusterView view, int partition, Deadline deadline, CancellationToken stopping)
    {
        var candidates = view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Remove(node.SelfId).ToList();
        while (candidates.Count > 0)
        {
            foreach (var nodeId in candidates.ToList())
            {
                var response = await replicas.RequestAsync(
                    view, nodeId, new PullRecords(partition, GreatestPossibleKey), Deadline.After(RequestTimeout, node.Time), stopping);
                if (response is RecordsPulled { MayLackRecords: false })
                {
                    return true;
                }

                // Stop asking this replica: its own copy of the partition is missing or incomplete, so it cannot replace the data that was
                // restored from the backup.
                if (response is RecordsPulled or PeerFailure { Kind: PeerFailureKind.NotCopied })
                {
                    candidates.Remove(nodeId);
                }
            }

            if (deadline.HasPassed(node.Time))
            {
                return false;
            }

            if (candidates.Count > 0)
            {
                await Task.Delay(RetryDelay, node.Time, stopping);
            }
        }

        return false;
    }
}
