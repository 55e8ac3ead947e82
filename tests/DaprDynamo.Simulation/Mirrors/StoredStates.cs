using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>The result of <see cref="StoredStates.FindMerge"/>.</summary>
internal enum MergeSearchResult
{
    Found,
    NotFound,

    /// <summary>The search was abandoned, because the key's stored versions can be merged in too many distinct ways.</summary>
    Inconclusive,
}

/// <summary>
/// Every distinct record or hint that any disk has stored in a run. The checkers compare watch events against these states.
/// </summary>
internal sealed class StoredStates
{
    /// <summary>
    /// The maximum number of distinct merged states that a search examines. A key's states mostly supersede each other, so few searches
    /// reach it.
    /// </summary>
    private const int MaxMerges = 5_000;

    private readonly Dictionary<Key, List<(TimeSpan At, DottedVersionVectorSet Record)>> _states = [];
    private readonly List<(Key Key, TimeSpan At, DottedVersionVectorSet Hint)> _hints = [];

    internal IEnumerable<Key> Keys => _states.Keys;

    internal void Add(Key key, DottedVersionVectorSet record, TimeSpan now)
    {
        _states.TryAdd(key, []);
        if (!record.IsEmpty && !_states[key].Exists(state => state.Record.Equals(record)))
        {
            _states[key].Add((now, record));
        }
    }

    /// <summary>Notes that a fallback has stored a hint, even if its state is not new.</summary>
    internal void AddHint(Key key, DottedVersionVectorSet hint, TimeSpan now) => _hints.Add((key, now, hint));

    internal IEnumerable<DottedVersionVectorSet> HintsStoredBetween(Key key, TimeSpan from, TimeSpan to) =>
        _hints.Where(stored => stored.Key == key && stored.At > from && stored.At <= to).Select(static stored => stored.Hint);

    /// <summary>Returns the versions of a key's record that any disk had stored by the given time, oldest first.</summary>
    internal IEnumerable<(TimeSpan At, DottedVersionVectorSet Record)> VersionsStoredUntil(Key key, TimeSpan time) =>
        (_states.GetValueOrDefault(key) ?? []).TakeWhile(state => state.At <= time);

    /// <summary>
    /// Searches for a state that a read could have returned by the given time and that satisfies <paramref name="matches"/>. A read merges
    /// the responses of several replicas, so any merge of the versions that had been stored by then is a candidate.
    /// </summary>
    internal MergeSearchResult FindMerge(Key key, TimeSpan time, Func<DottedVersionVectorSet, bool> matches)
    {
        var newestFirst = VersionsStoredUntil(key, time).Select(static state => state.Record).Reverse().ToList();
        if (newestFirst.Any(matches))
        {
            return MergeSearchResult.Found;
        }

        var merges = new HashSet<DottedVersionVectorSet>();
        foreach (var record in newestFirst)
        {
            var added = merges.Select(record.Merge).Append(record).Where(merge => !merges.Contains(merge)).ToList();
            if (added.Exists(merge => matches(merge)))
            {
                return MergeSearchResult.Found;
            }

            merges.UnionWith(added);
            if (merges.Count > MaxMerges)
            {
                return MergeSearchResult.Inconclusive;
            }
        }

        return MergeSearchResult.NotFound;
    }
}
