using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.Portal.Workflows;

/// <summary>
/// One page of instances: the matches in a range of keys, which a scan extends until the page is full. Changes within that range update
/// the rows, so the page stays current without scanning again. Not thread-safe, and only one method may be in progress.
/// </summary>
/// <param name="after">The key after which the page starts; empty for the first page.</param>
internal sealed class WorkflowListing(IStateSource source, WorkflowFilter filter, string after)
{
    internal const int PageSize = 50;

    // After a gap in the watch, a scan that took more steps than this is repeated only on request.
    private const int MaxStepsToRepeat = 20;

    private readonly SortedList<string, WorkflowSummary> _rowByKey = new(WorkflowScanner.Order);
    private readonly string _after = after;
    private int _stepCount;

    /// <summary>The rows in the order of their keys.</summary>
    internal IList<WorkflowSummary> Rows => _rowByKey.Values;

    /// <summary>The key up to which the rows are complete; null if they reach the end.</summary>
    internal string? Position { get; private set; } = after;

    /// <summary>The number of instances that the scan has read.</summary>
    internal long ExaminedCount { get; private set; }

    /// <summary>Whether instances within the range may have begun to match unnoticed.</summary>
    internal bool MayLackRows { get; private set; }

    /// <summary>Whether the scan has neither filled the page nor reached the end.</summary>
    internal bool NeedsScan => Position is not null && RowsInRange < PageSize;

    // Rows beyond the position remain from the previous scan, so that the list does not flicker.
    private int RowsInRange => _rowByKey.Keys.Count(IsInRange);

    /// <summary>Scans until the page is full or the keys end. After a failure or a cancellation, another call continues.</summary>
    /// <exception cref="Client.DaprDynamoException">A read failed.</exception>
    internal async Task ScanAsync(Action onProgress, CancellationToken cancellationToken)
    {
        await foreach (var step in new WorkflowScanner(source).ScanAsync(filter, Position!, cancellationToken))
        {
            _stepCount++;
            ExaminedCount += step.ExaminedCount;
            Advance(step.Position, step.Matches);
            if (!NeedsScan)
            {
                RemoveRows(key => !IsInRange(key));
                return;
            }

            onProgress();
            cancellationToken.ThrowIfCancellationRequested();
        }

        Advance(position: null, []);
    }

    /// <summary>Makes the next scan start from the beginning of the page.</summary>
    internal void Rewind()
    {
        Position = _after;
        ExaminedCount = 0;
        MayLackRows = false;
        _stepCount = 0;
    }

    /// <summary>Reads the changed instances that lie within the page's range.</summary>
    /// <param name="keys">The changed keys.</param>
    /// <param name="hasGap">Whether other keys may have changed too.</param>
    /// <param name="mayRescan">Whether the caller scans afterwards if <see cref="NeedsScan"/> says so.</param>
    /// <exception cref="Client.DaprDynamoException">A read failed. Pass a gap to the next call.</exception>
    internal async Task ApplyAsync(IEnumerable<string> keys, bool hasGap, bool mayRescan, CancellationToken cancellationToken)
    {
        if (hasGap && mayRescan && _stepCount <= MaxStepsToRepeat)
        {
            Rewind();
            return;
        }

        MayLackRows |= hasGap;
        var changed = (hasGap ? keys.Union(_rowByKey.Keys) : keys).Order(WorkflowScanner.Order).ToList();

        // The range shrinks as new rows fill the page, so the remaining keys are checked against it lazily.
        var ids = changed.Where(IsInRange).Select(WorkflowKey.InstanceOfMetadata).OfType<WorkflowId>().Where(filter.Includes);
        foreach (var chunk in ids.Chunk(WorkflowScanner.InstancesPerStep))
        {
            var summaries = await new WorkflowReader(source).ReadSummariesAsync(chunk, maxTextLength: 0, cancellationToken);
            RemoveRows(chunk.Select(id => id.MetadataKey).ToHashSet(StringComparer.Ordinal).Contains);
            AddRows(summaries.Where(filter.Includes));
        }
    }

    private bool IsInRange(string key) =>
        WorkflowScanner.Order.Compare(key, _after) > 0 && (Position is null || WorkflowScanner.Order.Compare(key, Position) <= 0);

    private void Advance(string? position, IReadOnlyList<WorkflowSummary> matches)
    {
        var previous = Position;
        Position = position;
        RemoveRows(key => WorkflowScanner.Order.Compare(key, previous) > 0 && IsInRange(key));
        AddRows(matches);
    }

    private void AddRows(IEnumerable<WorkflowSummary> summaries)
    {
        foreach (var summary in summaries)
        {
            _rowByKey[summary.Id.MetadataKey] = summary;
        }

        if (RowsInRange > PageSize)
        {
            Position = _rowByKey.Keys[PageSize - 1];
            RemoveRows(key => !IsInRange(key));
        }
    }

    private void RemoveRows(Func<string, bool> isRemoved)
    {
        foreach (var key in _rowByKey.Keys.Where(isRemoved).ToList())
        {
            _rowByKey.Remove(key);
        }
    }
}
