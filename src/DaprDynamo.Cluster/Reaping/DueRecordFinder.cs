using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>Finds the keys for one loop's sweeps. An unreadable page ends only its own partition. Not thread-safe.</summary>
internal sealed class DueRecordFinder(NodeContext node, LocalRecords records)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private bool _hasNoIndex;

    /// <summary>
    /// Finds the records whose grace period has passed. Reads the records themselves if the store has had no index for two sweeps. Building
    /// it needs disk space, which only reaping may be able to free.
    /// </summary>
    internal IAsyncEnumerable<DueKey> FindReapableKeysAsync(
        IEnumerable<int> partitions, Func<GracePeriod> grace, CancellationToken stopping)
    {
        var hadNoIndex = _hasNoIndex;
        _hasNoIndex = !records.Index.HasSummary(partition: 0);
        if (hadNoIndex && _hasNoIndex)
        {
            return partitions.TakeWhile(partition => !records.Index.HasSummary(partition)).ToAsyncEnumerable()
                .SelectMany(partition => UntilUnreadableAsync(ScanRecordsAsync(partition, grace, stopping)));
        }

        var queries = partitions
            .Where(partition => records.Index.SummaryOf(partition) is { ReapableCount: > 0 })
            .SelectMany(partition => grace().SelectDueRanges(partition));
        return QueryIndexAsync(queries, stopping).Where(static due => due.EndsRecord);
    }

    internal IAsyncEnumerable<DueKey> QueryIndexAsync(IEnumerable<DueQuery> queries, CancellationToken stopping) => queries
        .ToAsyncEnumerable()
        .SelectMany(query => UntilUnreadableAsync(records.ReadDueKeysAsync(query, stopping)))
        .SelectMany(static page => page.Keys);

    private async IAsyncEnumerable<DueKey> ScanRecordsAsync(
        int partition, Func<GracePeriod> grace, [EnumeratorCancellation] CancellationToken stopping)
    {
        Key? after = null;
        var started = node.Time.GetTimestamp();
        while (await records.ReadPageAsync(partition, after, node.Options.Capacity.MaxRecordsPerPage, stopping) is [.., var last] page)
        {
            await _throttle.PauseAfterStepAsync(started, stopping);
            foreach (var (key, record) in page.Where(pair => grace().HasPassedFor(pair.Value)))
            {
                yield return new(record.Versions.IsLive ? record.Versions.ExpiresAtMs : record.ChangedAtMs, key, EndsRecord: true);
            }

            after = last.Key;
            started = node.Time.GetTimestamp();
        }
    }

    private async IAsyncEnumerable<T> UntilUnreadableAsync<T>(IAsyncEnumerable<T> source)
    {
        await using var items = source.GetAsyncEnumerator();
        while (await TryMoveNextAsync(items))
        {
            yield return items.Current;
        }
    }

    /// <returns>False after the last item, and at an unreadable page.</returns>
    private async ValueTask<bool> TryMoveNextAsync<T>(IAsyncEnumerator<T> items)
    {
        try
        {
            return await items.MoveNextAsync();
        }
        catch (StoreException failure) when (failure is not StoreBusyException)
        {
            node.Alerts.Warn("reaping", $"Failed to find the deleted and expired keys of a partition; retrying. {failure.Message}");
            return false;
        }
    }
}
