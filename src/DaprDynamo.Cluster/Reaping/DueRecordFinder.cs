using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>Finds the records whose grace period has passed, in the partitions of which this node is the first replica.</summary>
internal sealed class DueRecordFinder(NodeContext node, LocalRecords records)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private bool _hasNoIndex;

    internal GracePeriod Grace => new(
        node.Options.TombstoneGraceMs,
        node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        node.ClusterTime.Read() is { IsKnown: true } now ? now.UnixTimeMs : null);

    /// <summary>Counts the tombstones and the records with a TTL, whether or not they are due. Thread-safe.</summary>
    internal long CountReapable() =>
        OwnedPartitionsOf(node.Members.Current).Sum(partition => records.Index.SummaryOf(partition)?.ReapableCount ?? 0);

    /// <summary>
    /// Reads the records themselves if the store has had no index for two sweeps. Building it needs disk space, which only reaping may be
    /// able to free.
    /// </summary>
    internal IAsyncEnumerable<Key> FindKeysAsync(ClusterView view, CancellationToken stopping)
    {
        var hadNoIndex = _hasNoIndex;
        _hasNoIndex = !records.Index.HasSummary(partition: 0);
        return hadNoIndex && _hasNoIndex ? ScanRecordsAsync(view, stopping) : QueryIndexAsync(view, stopping);
    }

    private async IAsyncEnumerable<Key> ScanRecordsAsync(ClusterView view, [EnumeratorCancellation] CancellationToken stopping)
    {
        var limit = node.Options.Capacity.MaxRecordsPerPage;
        foreach (var partition in OwnedPartitionsOf(view).TakeWhile(partition => !records.Index.HasSummary(partition)))
        {
            Key? after = null;
            var started = node.Time.GetTimestamp();
            while (await records.ReadPageAsync(partition, after, limit, stopping) is [.., var last] page)
            {
                await _throttle.PauseAfterStepAsync(started, stopping);
                foreach (var (key, _) in page.Where(pair => Grace.HasPassedFor(pair.Value)))
                {
                    yield return key;
                }

                after = last.Key;
                started = node.Time.GetTimestamp();
            }
        }
    }

    private async IAsyncEnumerable<Key> QueryIndexAsync(ClusterView view, [EnumeratorCancellation] CancellationToken stopping)
    {
        var queries = OwnedPartitionsOf(view)
            .Where(partition => records.Index.SummaryOf(partition) is { ReapableCount: > 0 })
            .SelectMany(partition => Grace.SelectDueRanges(partition));
        foreach (var query in queries)
        {
            await using var pages = records.ReadDueKeysAsync(query, stopping).GetAsyncEnumerator(stopping);
            while (await TryMoveNextAsync(pages))
            {
                foreach (var due in pages.Current.Keys.Where(static due => due.EndsRecord))
                {
                    yield return due.Key;
                }
            }
        }
    }

    /// <returns>False after the last page, and for an unreadable one, which must not keep the other partitions from being reaped.</returns>
    private async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<DuePage> pages)
    {
        try
        {
            return await pages.MoveNextAsync();
        }
        catch (StoreException failure) when (failure is not StoreBusyException)
        {
            node.Alerts.Warn("reaping", $"Failed to find the tombstones of a partition; retrying. {failure.Message}");
            return false;
        }
    }

    private IEnumerable<int> OwnedPartitionsOf(ClusterView view) => Enumerable.Range(0, node.Space.Count)
        .Where(partition => view.ReadPlacement.PreferenceListOf(partition).ReplicaIds is [var first, ..] && first == node.SelfId);
}
