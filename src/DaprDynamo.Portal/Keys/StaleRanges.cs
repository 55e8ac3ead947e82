namespace DaprDynamo.Portal.Keys;

/// <summary>The ranges of a listing that have changed since they were read. Not thread-safe.</summary>
internal sealed class StaleRanges
{
    /// <summary>The maximum number of ranges. Any more are replaced by one that spans them all, which only causes more reading.</summary>
    internal const int MaxRanges = 1000;

    private Dictionary<KeyRange, long> _versionByRange = [];

    /// <summary>A number that grows with each addition. Note it before a read, and pass it to <see cref="Remove"/>.</summary>
    internal long Version { get; private set; }

    internal IReadOnlyCollection<KeyRange> All => _versionByRange.Keys;

    internal void Add(KeyRange range)
    {
        Version++;
        _versionByRange[range] = Version;
        if (_versionByRange.Count > MaxRanges)
        {
            _versionByRange = new() { [All.Aggregate(static (one, other) => one.Span(other))] = Version };
        }
    }

    /// <summary>Records that a range has been read. Changes that were added during the read remain, because it may lack them.</summary>
    /// <param name="versionBeforeRead">The <see cref="Version"/> from before the request.</param>
    internal void Remove(KeyRange read, long versionBeforeRead)
    {
        foreach (var (range, version) in _versionByRange.Where(stale => !stale.Key.Intersect(read).IsEmpty).ToList())
        {
            if (version > versionBeforeRead)
            {
                continue;
            }

            _versionByRange.Remove(range);
            foreach (var rest in range.Except(read))
            {
                _versionByRange[rest] = Math.Max(version, _versionByRange.GetValueOrDefault(rest));
            }
        }
    }

    internal void Clear() => _versionByRange.Clear();

    /// <summary>Returns the stale parts of some ranges.</summary>
    internal List<KeyRange> Within(IEnumerable<KeyRange> ranges) =>
        [.. ranges.SelectMany(range => All.Select(range.Intersect)).Where(static part => !part.IsEmpty)];
}
