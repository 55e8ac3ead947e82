using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.History;

/// <summary>Stores the intervals in which a node's counts are unknown. Saves must not overlap.</summary>
internal sealed class UnknownIntervalArchive(HistoryDatabase database)
{
    private IReadOnlyList<UnknownInterval> _saved = [];

    /// <summary>Stores the window's new and changed intervals. Open ones are stored too, because the node may never return.</summary>
    internal async Task SaveAsync(ActivityWindow window, DateTimeOffset now)
    {
        var current = window.UnknownIntervals;
        var changed = current.Except(_saved).ToList();

        // If an interval disappears before it has left the window, the node has responded again, and its counts have been recovered.
        var recovered = _saved.ExceptBy(current.Select(KeyOf), KeyOf).Where(interval => interval.To >= window.Steps[0].At).ToList();
        if (changed.Count + recovered.Count == 0)
        {
            return;
        }

        var isWritten = await database.WriteAsync(table =>
        {
            recovered.ForEach(interval => table.DeleteByIdentity(IdentityOf(interval)));
            changed.ForEach(interval => table.Put(ToEntry(interval), now));
        });
        _saved = isWritten ? current : _saved;
    }

    /// <summary>Returns the stored and the recent intervals of a node, or of all nodes, that overlap a time range, oldest first.</summary>
    internal async Task<IReadOnlyList<UnknownInterval>> ReadAsync(
        string? nodeId, TimeRange range, IReadOnlyList<UnknownInterval> recent, CancellationToken cancellationToken)
    {
        var entries = await database.ReadAsync(
            table => table.Read(EntryKind.UnknownInterval, range.From, DateTimeOffset.MaxValue), cancellationToken) ?? [];
        var stored = entries.Select(entry => HistoryJson.Decode<UnknownInterval>(entry.Body)).OfType<UnknownInterval>();
        return
        [
            .. recent.Concat(stored).DistinctBy(KeyOf)
                .Where(interval => (nodeId is null || interval.NodeId == nodeId) && interval.From < range.To && interval.To >= range.From)
                .OrderBy(interval => interval.From),
        ];
    }

    private static (string NodeId, DateTimeOffset From) KeyOf(UnknownInterval interval) => (interval.NodeId, interval.From);

    private static long IdentityOf(UnknownInterval interval) => HistoryJson.Hash($"unknown {interval.NodeId} {interval.From.UtcTicks}");

    // The entry's time is the interval's end, so that a query also finds an interval that began before its range.
    private static NewEntry ToEntry(UnknownInterval interval) =>
        new(EntryKind.UnknownInterval, interval.To, HistoryJson.Encode(interval with { IsOpen = false }))
        {
            Identities = [IdentityOf(interval)],
        };
}
