using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Collects the keys whose siblings are too many or too large for one write, so that the writer of a file can warn that they cannot be
/// loaded again.
/// </summary>
internal sealed class OversizedKeyCollector
{
    private readonly List<Rejection> _keys = [];

    /// <summary>The oversized keys so far, with the reasons; at most <see cref="WriteReport.MaxRejections"/>.</summary>
    internal IReadOnlyList<Rejection> Keys => _keys;

    internal void AddIfOversized(Entry entry)
    {
        var isDelete = entry.Values.Count == 0;
        if (!isDelete && _keys.Count < WriteReport.MaxRejections && EntryRules.FindSiblingsError(entry) is { } reason)
        {
            _keys.Add(new Rejection(entry.Key, Line: null, reason));
        }
    }
}
