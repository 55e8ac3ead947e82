using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Drops the bytes of long expired values from this node's records and hints, so that they do not fill the disk while reaping waits for a
/// member. That needs no agreement: a record keeps its dots, expiries and digest, and a renewed copy on another node has its own bytes.
/// </summary>
internal sealed class ExpiredValueDropper(NodeContext node, LocalRecords records, HintStore hints)
{
    /// <summary>Gives reaping the first chance at a record, because it would remove the rewritten record right away.</summary>
    private const int SweepsLeftToReaping = 2;

    /// <summary>Hints have no index of their expiries, so each scan reads them all. This keeps the scans to a tenth of the time.</summary>
    private const int PausePerHintScanTime = 9;

    private readonly SweepPace _pace = new(node.Time, node.Options);
    private readonly DueRecordFinder _dueRecords = new(node, records);
    private readonly RecordGroups _groups = new(records, node.Options.Capacity);
    private (long EndedAt, TimeSpan Duration) _lastHintScan = (node.Time.GetTimestamp(), TimeSpan.Zero);

    /// <summary>The latest expiry to drop; 0 or less if none.</summary>
    private long UpToMs => records.Retention.DroppableUpToMs - (SweepsLeftToReaping * (long)_pace.Interval.TotalMilliseconds);

    internal async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await _pace.WaitUntilSweepIsDueAsync(stopping);
            _pace.StartSweep();
            try
            {
                await SweepAsync(stopping);
            }
            catch (StoreException)
            {
                // The next sweep finds the same values. The disk monitor reports a fault, and the store reports the build of its index.
            }
        }
    }

    private async Task SweepAsync(CancellationToken stopping)
    {
        if (UpToMs <= 0)
        {
            return;
        }

        // Any partition may hold records here, while a ring change or its cleanup waits for a member.
        var queries = Enumerable.Range(0, node.Space.Count)
            .Where(partition => records.Index.SummaryOf(partition) is { ReapableCount: > 0 })
            .Select(partition => new DueQuery(partition, DueKind.Expiry, long.MinValue, UpToMs));
        await foreach (var step in _pace.SplitIntoStepsAsync(_dueRecords.QueryIndexAsync(queries, stopping)))
        {
            var started = node.Time.GetTimestamp();
            await DropFromRecordsAsync(step.Select(static due => due.Key));
            await _pace.PauseAfterStepAsync(started, stopping);
        }

        if (node.Time.GetElapsedTime(_lastHintScan.EndedAt) >= PausePerHintScanTime * _lastHintScan.Duration)
        {
            await DropFromHintsAsync(stopping);
        }
    }

    private async Task DropFromRecordsAsync(IEnumerable<Key> keys)
    {
        await foreach (var group in _groups.ReadAsync(keys.Distinct(), static key => key))
        {
            var upToMs = UpToMs;
            await records.RunTransactionsAsync(
                [.. group.Select(stored => new RecordTransaction.Update(stored.Item, current => current?.DropExpiredValues(upToMs)))]);
        }
    }

    private async Task DropFromHintsAsync(CancellationToken stopping)
    {
        var started = node.Time.GetTimestamp();
        foreach (var ownerId in (await hints.CountAsync()).Keys)
        {
            for (long? next = 0; next is { } after;)
            {
                next = await hints.DropExpiredValuesAsync(ownerId, after, node.Options.Capacity.MaxHintsPerPage, UpToMs, stopping);
            }
        }

        _lastHintScan = (node.Time.GetTimestamp(), node.Time.GetElapsedTime(started));
    }
}
