using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Merges another replica's state of some keys into the local store, so that this node can replace that replica in any majority. Reduces
/// its concurrency when the store is overloaded.
/// </summary>
internal sealed class KeyStateMerger(NodeContext node, RegisterStore registers, ReplicaClient replicas)
{
    private static readonly TimeSpan MergeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BusyRetryDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>Merges state that a peer has pushed.</summary>
    internal async Task<PeerResponse> HandlePushAsync(PushPaxosState push, CancellationToken cancellationToken)
    {
        var isMerged = await MergeAsync(node.Members.Current, push.States, node.Time.GetTimestamp(), cancellationToken);
        return isMerged ? ReplicaMerged.Instance : new PeerFailure(PeerFailureKind.Overloaded, "The node's store is busy.");
    }

    /// <summary>Merges records, registers and receipts.</summary>
    /// <param name="view">The view that the transfer uses.</param>
    /// <param name="states">The state to merge.</param>
    /// <param name="readAt">A timestamp from before the state was requested, which bounds the age of its records.</param>
    /// <param name="replacesCorruptRegisters">Whether the registers were merged from all other replicas, and so replace lost votes.</param>
    /// <returns>True if everything is durable; false if the merge must be retried.</returns>
    internal async Task<bool> MergeAsync(
        ClusterView view, KeyStates states, long readAt, CancellationToken stopping, bool replacesCorruptRegisters = false)
    {
        // Records come first, because a register must never mark a proposal as committed before the record contains its write.
        var hasRecords = await MergeRecordsAsync(view, states.Records, MergeCause.Transfer, readAt, stopping);
        if (!hasRecords)
        {
            return false;
        }

        await registers.RaiseHighestDroppedBallotAsync(states.HighestDroppedBallotNumber);
        var hasRegisters = await MergeInBatchesAsync(
            states.Registers, (key, register) => MergeRegisterAsync(key, register, replacesCorruptRegisters), stopping);
        if (!hasRegisters || states.Receipts.IsEmpty)
        {
            return hasRegisters;
        }

        try
        {
            await registers.AddReceiptsAsync(states.Receipts, stopping);
            return true;
        }
        catch (StoreBusyException)
        {
            return false;
        }
    }

    /// <summary>Merges only records; see <see cref="MergeAsync"/>.</summary>
    internal Task<bool> MergeRecordsAsync(
        ClusterView view, IEnumerable<KeyValuePair<Key, DottedVersionVectorSet>> records, MergeCause cause, long readAt,
        CancellationToken stopping) =>
        MergeInBatchesAsync(records, (key, versions) => MergeRecordAsync(view, key, versions, cause, readAt), stopping);

    private async Task<MergeResult> MergeRecordAsync(
        ClusterView view, Key key, DottedVersionVectorSet versions, MergeCause cause, long pulledAt)
    {
        var deadline = Deadline.After(MergeTimeout, node.Time);
        var response = await replicas.MergeAsync(view, node.SelfId, key, versions, cause, pulledAt, deadline);
        return response switch
        {
            // If this node's own record of the key is corrupt, report the merge as successful, so that it does not block the partition
            // transfer. That is safe: RecordRepair restores the record later, and the previous owners keep their copies until then.
            ReplicaMerged or PeerFailure { IsCorrupt: true } => MergeResult.Merged,
            PeerFailure { Kind: PeerFailureKind.Overloaded } => MergeResult.Busy,
            _ => MergeResult.Failed,
        };
    }

    private async Task<MergeResult> MergeRegisterAsync(Key key, Register register, bool replacesCorrupt)
    {
        try
        {
            await (replacesCorrupt ? registers.ReplaceCorruptAsync(key, register) : registers.MergeAsync(key, register));
            return MergeResult.Merged;
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null && !replacesCorrupt)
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
