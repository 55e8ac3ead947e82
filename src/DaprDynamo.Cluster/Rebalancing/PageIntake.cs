using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>Takes pages of a partition that others hand over into what this node holds: fewer keys at once when its disk is busy.</summary>
internal sealed class PageIntake(NodeContext node, Registers registers, ReplicaClient replicas)
{
    private static readonly TimeSpan MergeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestAfterRefusal = TimeSpan.FromMilliseconds(10);

    /// <summary>Takes in a page.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="page">The page.</param>
    /// <param name="pulledAt">A moment before it was read: a timestamp.</param>
    /// <param name="onTaken">Told of every record that is on this node's disk, with its size in bytes.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Whether all of it is on disk; false when it has to be tried again.</returns>
    internal async Task<bool> TakeAsync(ClusterView view, RecordsPulled page, long pulledAt, Action<long> onTaken, CancellationToken stopping) =>
        // In this order: what a register says is decided must be in the record.
        await TakeRecordsAsync(view, page, pulledAt, onTaken, stopping) && await TakeRegistersAsync(page, stopping);

    /// <summary>Where a page ends; null when it is empty.</summary>
    internal static Key? LastKeyOf(RecordsPulled page)
    {
        var (record, register) = (page.Records.LastOrDefault().Key, page.Registers.LastOrDefault().Key);
        return record is null || (register is not null && register > record) ? register : record;
    }

    private Task<bool> TakeRecordsAsync(ClusterView view, RecordsPulled page, long pulledAt, Action<long> onTaken, CancellationToken stopping) => TakeAllAsync(
        page.Records,
        async (key, versions) => await replicas.MergeAsync(
            view, node.SelfId, key, versions, MergeCause.Transfer, pulledAt, Deadline.After(MergeTimeout, node.Time)) switch
        {
            // Damaged here: the record is repaired by itself, and nobody lets go of it until then.
            ReplicaMerged or PeerFailure { IsDamaged: true } => Intake.Taken,
            PeerFailure { Kind: PeerFailureKind.Overloaded } => Intake.Busy,
            _ => Intake.Failed,
        },
        (key, versions) => onTaken(OwnershipTransfer.SizeBytesOf(key, versions)),
        stopping);

    /// <summary>
    /// Takes in what the source has promised and accepted, so that this node knows as much as it in any majority. Where the source has dropped such
    /// promises, the node counts as having given them too.
    /// </summary>
    private async Task<bool> TakeRegistersAsync(RecordsPulled page, CancellationToken stopping)
    {
        await registers.RaiseDroppedUpToAsync(page.DroppedUpTo);
        return await TakeAllAsync(page.Registers, TakeAsync, static (_, _) => { }, stopping);
    }

    private async Task<Intake> TakeAsync(Key key, Register register)
    {
        try
        {
            await registers.JoinAsync(key, register);
            return Intake.Taken;
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            // Repaired by itself, from all other replicas.
            return Intake.Taken;
        }
        catch (StoreBusyException)
        {
            return Intake.Busy;
        }
    }

    /// <summary>Takes in many at once, and fewer each time the disk has too much to do; false when one fails for another reason, or it stays busy.</summary>
    /// <param name="all">What to take in.</param>
    /// <param name="takeAsync">Takes in one.</param>
    /// <param name="onTaken">Told of each that was taken in, one after the other.</param>
    /// <param name="stopping">Cancels the operation.</param>
    private async Task<bool> TakeAllAsync<T>(
        IEnumerable<KeyValuePair<Key, T>> all, Func<Key, T, Task<Intake>> takeAsync, Action<Key, T> onTaken, CancellationToken stopping)
    {
        var left = new Queue<KeyValuePair<Key, T>>(all);
        var (atOnce, refusals) = (node.Options.Capacity.ConcurrentTransferMerges, 0);
        while (left.Count > 0)
        {
            var few = Enumerable.Range(0, Math.Min(atOnce, left.Count)).Select(_ => left.Dequeue()).ToList();
            var results = await Task.WhenAll(few.Select(pair => takeAsync(pair.Key, pair.Value)));
            foreach (var (pair, result) in few.Zip(results))
            {
                if (result == Intake.Taken)
                {
                    onTaken(pair.Key, pair.Value);
                }
                else
                {
                    left.Enqueue(pair);
                }
            }

            if (results.Contains(Intake.Failed))
            {
                return false;
            }

            if (results.Contains(Intake.Busy))
            {
                // Only rounds without progress count, or a large page on a busy disk would start over forever.
                refusals = results.Contains(Intake.Taken) ? 0 : refusals + 1;
                if (refusals > node.Options.Capacity.TransferRetries)
                {
                    return false;
                }

                atOnce = Math.Max(1, atOnce / 2);
                await Task.Delay(RestAfterRefusal, node.Time, stopping);
            }
        }

        return true;
    }

    private enum Intake
    {
        Taken,
        Busy,
        Failed,
    }
}
