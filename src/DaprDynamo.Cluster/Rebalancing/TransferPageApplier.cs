using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>Merges the pages of a partition transfer into the local store. Reduces its concurrency when the store is overloaded.</summary>
internal sealed class TransferPageApplier(NodeContext node, RegisterStore registers, ReplicaClient replicas)
{
    private static readonly TimeSpan MergeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BusyRetryDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>Merges a page's records and Paxos registers.</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="page">The page that the source sent.</param>
    /// <param name="pulledAt">A timestamp from before the page was requested, which bounds the age of its records.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>True if the whole page is durable; false if it must be retried.</returns>
    internal async Task<bool> ApplyAsync(ClusterView view, RecordsPulled page, long pulledAt, CancellationToken stopping)
    {
        // Merge the page's stored values (records) before its Paxos state (registers). A key's Paxos state must never mark a proposal as
        // committed before the key's stored value contains that proposal's write.
        var hasMergedRecords = await MergeInBatchesAsync(
            page.Records, (key, versions) => MergeRecordAsync(view, key, versions, pulledAt), stopping);
        if (!hasMergedRecords)
        {
            return false;
        }

        return await MergeRegistersAsync(page, stopping);
    }

    /// <summary>
    /// Returns the last key, in sort order, for which a transferred page holds a record or Paxos state; null if the page is empty.
    /// </summary>
    internal static Key? LastKeyOf(RecordsPulled page)
    {
        var record = page.Records.LastOrDefault().Key;
        var register = page.Registers.LastOrDefault().Key;
        return record is null || (register is not null && register > record) ? register : record;
    }

    private async Task<MergeResult> MergeRecordAsync(ClusterView view, Key key, DottedVersionVectorSet versions, long pulledAt)
    {
        var deadline = Deadline.After(MergeTimeout, node.Time);
        var response = await replicas.MergeAsync(view, node.SelfId, key, versions, MergeCause.Transfer, pulledAt, deadline);
        return response switch
        {
            // If this node's own record of the key is corrupt, report the merge as successful, so that it does not block the partition
            // transfer. That is safe: RecordRepair restores the record later, and the previous owners keep their copies until then.
            ReplicaMerged or PeerFailure { IsCorrupt: true } => MergeResult.Merged,
            PeerFailure { Kind: PeerFailureKind.Overloaded } => MergeResult.Busy,
            _ => MergeResult.Failed,
        };
    }

    /// <summary>
    /// Merges the Paxos promises and accepted proposals of the member that sent the page, so that this node can replace that member in any
    /// majority. The member no longer has the promises of keys whose Paxos state it deleted, so this node also adopts the highest ballot
    /// number among those.
    /// </summary>
    private async Task<bool> MergeRegistersAsync(RecordsPulled page, CancellationToken stopping)
    {
        await registers.RaiseHighestDroppedBallotAsync(page.HighestDroppedBallotNumber);
        return await MergeInBatchesAsync(page.Registers, ApplyAsync, stopping);
    }

    private async Task<MergeResult> ApplyAsync(Key key, Register register)
    {
        try
        {
            await registers.MergeAsync(key, register);
            return MergeResult.Merged;
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // This node's own Paxos state of the key is corrupt. Report the merge as successful, so that it does not block the partition
            // transfer. RegisterRepair later rebuilds the state from all other replicas.
            return MergeResult.Merged;
        }
        catch (StoreBusyException)
        {
            return MergeResult.Busy;
        }
    }

    /// <summary>Merges entries in concurrent batches, and halves the batch size whenever the store is busy.</summary>
    /// <param name="entries">The entries to merge.</param>
    /// <param name="mergeAsync">Merges one entry.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>False if the store stays busy, or a merge fails for another reason.</returns>
    private async Task<bool> MergeInBatchesAsync<T>(
        IEnumerable<KeyValuePair<Key, T>> entries, Func<Key, T, Task<MergeResult>> mergeAsync, CancellationToken stopping)
    {
        var remaining = new Queue<KeyValuePair<Key, T>>(entries);
        var batchSize = node.Options.Capacity.ConcurrentTransferMerges;
        var stalledRounds = 0;
        while (remaining.Count > 0)
        {
            var batch = Enumerable.Range(0, Math.Min(batchSize, remaining.Count)).Select(_ => remaining.Dequeue()).ToList();
            var results = await Task.WhenAll(batch.Select(pair => mergeAsync(pair.Key, pair.Value)));
            foreach (var (pair, result) in batch.Zip(results))
            {
                if (result != MergeResult.Merged)
                {
                    remaining.Enqueue(pair);
                }
            }

            if (results.Contains(MergeResult.Failed))
            {
                return false;
            }

            if (results.Contains(MergeResult.Busy))
            {
                // Give up only after too many consecutive rounds in which nothing was merged. If every busy round counted, a large page on
                // a busy disk would start over forever.
                stalledRounds = results.Contains(MergeResult.Merged) ? 0 : stalledRounds + 1;
                if (stalledRounds > node.Options.Capacity.MaxTransferOverloadRetries)
                {
                    return false;
                }

                batchSize = Math.Max(1, batchSize / 2);
                await Task.Delay(BusyRetryDelay, node.Time, stopping);
            }
        }

        return true;
    }

    private enum MergeResult
    {
        Merged,
        Busy,
        Failed,
    }
}
