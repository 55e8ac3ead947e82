using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Drops the bytes of long expired values from this node's records and hints, so that they do not fill the disk while reaping waits for a
/// member. That needs no agreement: a record keeps its dots, expiries and digest, and a renewed copy on another node has its own bytes.
/// </summary>
internal sealed class ExpiredValueDropper(NodeContext node, LocalRecords records, HintStore hints, TombstoneResponder reaping)
{
    private const int SweepsLeftToReaping = 2;

    private static readonly TimeSpan MaxHeadStart = TimeSpan.FromHours(1);

    private readonly DueRecordFinder _dueRecords = new(node, records);
    private readonly RecordGroups _groups = new(records);

    internal Task RunRecordLoopAsync(BackgroundLoop loop, CancellationToken stopping) =>
        RepeatAsync(DropFromRecordsAsync, loop, stopping);

    internal Task RunHintLoopAsync(BackgroundLoop loop, CancellationToken stopping) =>
        RepeatAsync(DropFromHintsAsync, loop, stopping);

    /// <param name="sweepAsync">Returns whether the next sweep may follow without a rest.</param>
    private async Task RepeatAsync(
        Func<SweepPace, CancellationToken, Task<bool>> sweepAsync, BackgroundLoop loop, CancellationToken stopping)
    {
        var pace = new SweepPace(node.Time, node.Options);
        while (true)
        {
            await loop.IdleAsync(pace.WaitUntilSweepIsDueAsync(stopping));
            pace.StartSweep();
            try
            {
                var mayContinue = LatestExpiryToDrop(pace) <= 0 || await sweepAsync(pace, stopping);
                if (!mayContinue)
                {
                    pace.Rest();
                }

                loop.CompletePass();
            }
            catch (StoreBusyException)
            {
                // The store is overloaded, or is building its index. The next sweep finds the same values.
            }
            catch (StoreException)
            {
                loop.FailPass();
            }
        }
    }

    /// <summary>
    /// Reaping gets the first chance at a record, because rewriting it would be wasted. While reaping makes progress, that chance lasts
    /// much longer, so that the two do not compete for a saturated node.
    /// </summary>
    private long LatestExpiryToDrop(SweepPace pace)
    {
        var headStart = SweepsLeftToReaping * pace.Interval;
        return records.Retention.DroppableUpToMs - (long)(reaping.HasReapedWithin(headStart) ? MaxHeadStart : headStart).TotalMilliseconds;
    }

    private async Task<bool> DropFromRecordsAsync(SweepPace pace, CancellationToken stopping)
    {
        // Any partition may hold records here, while a ring change or its cleanup waits for a member.
        var queries = Enumerable.Range(0, node.Space.Count)
            .Where(partition => records.Index.SummaryOf(partition) is { ReapableCount: > 0 })
            .Select(partition => new DueQuery(partition, DueKind.Expiry, long.MinValue, LatestExpiryToDrop(pace)));
        var hasDroppedAny = false;
        await foreach (var step in pace.SplitIntoStepsAsync(_dueRecords.QueryIndexAsync(queries, stopping)))
        {
            var started = node.Time.GetTimestamp();
            var hasDropped = await DropAsync(step.Select(static due => due.Key).Distinct(), LatestExpiryToDrop(pace));
            hasDroppedAny |= hasDropped;
            await pace.PauseAfterStepAsync(started, hasDropped, stopping);
        }

        return hasDroppedAny;
    }

    private async Task<bool> DropAsync(IEnumerable<Key> keys, long upToMs)
    {
        var hasDropped = false;
        await foreach (var group in _groups.ReadAsync(keys, static key => key))
        {
            var updates = group.ConvertAll(stored => new RecordTransaction.Update(stored.Item, held => held?.DropExpiredValues(upToMs)));
            await records.RunTransactionsAsync(updates);
            hasDropped |= updates.Exists(static update => update is { Failure: null, HasChangedRecord: true });
        }

        return hasDropped;
    }

    /// <summary>Hints have no index of their expiries. Each sweep therefore reads them all, and rests afterwards.</summary>
    private async Task<bool> DropFromHintsAsync(SweepPace pace, CancellationToken stopping)
    {
        var upToMs = LatestExpiryToDrop(pace);
        foreach (var ownerId in (await hints.CountAsync()).Keys)
        {
            for (long? next = 0; next is { } after;)
            {
                next = await hints.DropExpiredValuesAsync(ownerId, after, node.Options.Capacity.MaxHintsPerPage, upToMs, stopping);
            }
        }

        return false;
    }
}
