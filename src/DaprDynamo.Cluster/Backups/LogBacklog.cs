using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Backups;

/// <summary>The keys that one member has logged after a position, as far as its log has been read.</summary>
/// <param name="isWanted">Whether the backup needs a key's changes.</param>
internal sealed class LogBacklog(string nodeId, FeedPosition from, Func<Key, bool> isWanted)
{
    private readonly OrderedDictionary<Key, long> _firstEntryNumbers = [];

    internal string NodeId => nodeId;

    /// <summary>The end of what has been read.</summary>
    internal FeedPosition End { get; private set; } = from;

    internal bool HasMore { get; private set; } = true;

    /// <summary>The wanted keys, in the order of their first entries.</summary>
    internal IReadOnlyList<Key> Keys => _firstEntryNumbers.Keys;

    /// <param name="page">The next page. It must have been read without a prefix, so that its entries have consecutive numbers.</param>
    internal void Add(ChangesRead page)
    {
        var number = End.Number;
        for (var rest = page.Changes.Span; PackedChange.TryRead(ref rest, out var change);)
        {
            number++;
            var key = Key.FromUtf8(change.Key);
            if (isWanted(key))
            {
                _firstEntryNumbers.TryAdd(key, number);
            }
        }

        End = new(page.FeedId, page.LastScannedEntry);
        HasMore = page.HasMore;
    }

    /// <summary>Returns the position just before the first entry whose key has not been read.</summary>
    internal FeedPosition PositionAfter(IReadOnlySet<Key> readKeys) =>
        Keys.FirstOrDefault(key => !readKeys.Contains(key)) is { } unread ? End with { Number = _firstEntryNumbers[unread] - 1 } : End;
}
