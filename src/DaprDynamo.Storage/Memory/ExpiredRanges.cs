using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Memory;

/// <summary>
/// Caches the key ranges in which scans have found only expired keys, so that later scans seek past them. An expired key stays in the key
/// index until it is reaped, an hour later by default, and each listing would read it again. A write that gives a key a later expiry than
/// its range's, or none, removes that range. Thread-safe.
/// </summary>
internal sealed class ExpiredRanges
{
    private const int MaxRanges = 256;
    private const int MaxSelections = 16;

    // Reading fewer keys costs no more than a seek.
    private const int MinKeysPerRange = 64;

    private readonly Lock _lock = new();

    // The ranges of one selection are disjoint, and in ascending order.
    private readonly Dictionary<Selection, List<Range>> _ranges = [];
    private readonly List<Scan> _openScans = [];
    private Dictionary<Key, CachedKeyState>? _commitInProgress;
    private long _lastRangeNumber;

    /// <summary>Starts a scan. Call it before reading any key, so that the scan learns of every write that it may miss.</summary>
    /// <param name="index">Identifies the key index. Ranges found in another one are not used, because that one was corrupt.</param>
    public Scan BeginScan(KeyScanQuery query, object index)
    {
        var scan = new Scan(this, query, index);
        lock (_lock)
        {
            foreach (var (key, state) in _commitInProgress ?? [])
            {
                scan.AddConcurrentWrite(key, state);
            }

            _openScans.Add(scan);
        }

        return scan;
    }

    /// <summary>Reports a commit before scans can see it. Its keys must stay unchanged until <see cref="EndCommit"/>.</summary>
    public void BeginCommit(Dictionary<Key, CachedKeyState> keys)
    {
        lock (_lock)
        {
            _commitInProgress = keys;
            if (_ranges.Count == 0 && _openScans.Count == 0)
            {
                return;
            }

            foreach (var (key, state) in keys)
            {
                Invalidate(key, state);
            }
        }
    }

    /// <summary>Reports that the commit is visible to scans, or has failed.</summary>
    public void EndCommit()
    {
        lock (_lock)
        {
            _commitInProgress = null;
        }
    }

    /// <summary>Reports a write of a store that never scans and writes concurrently.</summary>
    public void OnWritten(Key key, CachedKeyState state)
    {
        lock (_lock)
        {
            Invalidate(key, state);
        }
    }

    private void Invalidate(Key key, CachedKeyState state)
    {
        foreach (var (selection, ranges) in _ranges)
        {
            var position = PositionOf(ranges, key);
            if (position < ranges.Count && ranges[position].IsInvalidatedBy(key, state))
            {
                ranges.RemoveAt(position);
            }

            if (ranges.Count == 0)
            {
                _ranges.Remove(selection);
            }
        }

        foreach (var scan in _openScans)
        {
            scan.AddConcurrentWrite(key, state);
        }
    }

    /// <returns>Null if no range contains the key, or some of that range's keys had not expired by the given time.</returns>
    private Range? Find(Selection selection, Key key, long expiredUpToMs)
    {
        lock (_lock)
        {
            if (!_ranges.TryGetValue(selection, out var ranges))
            {
                return null;
            }

            var position = PositionOf(ranges, key);
            var range = position < ranges.Count ? ranges[position] : null;
            return range is not null && range.Lowest <= key && range.LatestExpiryMs <= expiredUpToMs ? range : null;
        }
    }

    private void Add(Selection selection, Range range)
    {
        if (_ranges.Count == MaxSelections && !_ranges.ContainsKey(selection))
        {
            _ranges.Remove(_ranges.MinBy(static each => each.Value.Max(static range => range.Number)).Key);
        }

        var ranges = CollectionsMarshal.GetValueRefOrAddDefault(_ranges, selection, out _) ??= [];
        var position = PositionOf(ranges, range.Lowest);
        while (position < ranges.Count && ranges[position].Lowest <= range.Highest)
        {
            range = range.Span(ranges[position]);
            ranges.RemoveAt(position);
        }

        ranges.Insert(position, range with { Number = ++_lastRangeNumber });
        if (ranges.Count > MaxRanges)
        {
            ranges.Remove(ranges.MinBy(static each => each.Number)!);
        }
    }

    /// <summary>Returns the position of the first range that does not end below a key.</summary>
    private static int PositionOf(List<Range> ranges, Key key)
    {
        var (low, high) = (0, ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = ranges[middle].Highest < key ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>The keys that a scan meets. A range that has only expired keys for one selection may have live ones for another.</summary>
    private readonly record struct Selection(object Index, string Terms);

    /// <summary>One scan of a store. Disposing it caches the ranges that it has found. One thread uses it.</summary>
    internal sealed class Scan(ExpiredRanges cache, KeyScanQuery query, object index) : IDisposable
    {
        private readonly List<(Key Key, CachedKeyState State)> _concurrentWrites = [];
        private readonly List<Range> _found = [];
        private Selection _selection;

        // The expired keys since the last live one. A cached range counts as MinKeysPerRange keys.
        private Range? _run;
        private int _runLength;

        /// <summary>Enumerates the query's candidates, without most of those in cached ranges.</summary>
        /// <param name="seek">Enumerates all keys of the store in order, from <see cref="ScanRange.FindFirstKey"/> on.</param>
        /// <param name="terms">Identifies the keys that <paramref name="seek"/> selects by their values; empty if it yields all.</param>
        public IEnumerable<ListedKey> Enumerate(Func<ScanRange, IEnumerable<ListedKey>> seek, string terms = "")
        {
            _selection = new(index, terms);

            // Join the range in which the previous scan stopped, so that a run of keys stays one range however many scans it takes.
            var range = query.Range;
            var passed = range.After is { } after && after == range.FindFirstKey() ? JoinCachedRange(after) : null;
            do
            {
                range = passed is null ? range : range.ContinueAfter(range.IsReversed ? passed.Lowest : passed.Highest);
                passed = null;
                foreach (var listed in seek(range))
                {
                    // A memtable omits its keys outside of the range, so those of the index may not be consecutive there.
                    passed = range.Contains(listed.Key) ? Observe(listed) : null;
                    yield return listed;
                    if (passed is not null)
                    {
                        break;
                    }
                }
            }
            while (passed is not null);
        }

        public void Dispose()
        {
            EndRun();
            lock (cache._lock)
            {
                cache._openScans.Remove(this);
                foreach (var range in _found)
                {
                    if (!_concurrentWrites.Exists(write => range.IsInvalidatedBy(write.Key, write.State)))
                    {
                        cache.Add(_selection, range);
                    }
                }
            }
        }

        /// <summary>The caller must hold the cache's lock.</summary>
        internal void AddConcurrentWrite(Key key, CachedKeyState state) => _concurrentWrites.Add((key, state));

        /// <returns>The cached range that contains the key; null to continue with the next key.</returns>
        private Range? Observe(ListedKey listed)
        {
            if (listed.SiblingCount == 0)
            {
                return null;
            }

            if (!query.HasExpired(listed))
            {
                EndRun();
                return null;
            }

            ExtendRun(new(listed.Key, listed.Key, listed.ExpiresAtMs), keyCount: 1);
            return JoinCachedRange(listed.Key);
        }

        private Range? JoinCachedRange(Key key)
        {
            var cached = cache.Find(_selection, key, query.ExpiredUpToMs);
            if (cached is not null)
            {
                ExtendRun(cached, MinKeysPerRange);
            }

            return cached;
        }

        private void ExtendRun(Range range, int keyCount)
        {
            _run = _run?.Span(range) ?? range;
            _runLength += keyCount;
        }

        private void EndRun()
        {
            if (_runLength >= MinKeysPerRange)
            {
                _found.Add(_run!);
            }

            (_run, _runLength) = (null, 0);
        }
    }

    /// <summary>The keys from one to another, inclusive. Each has no value, or only values that expire by the given time.</summary>
    private sealed record Range(Key Lowest, Key Highest, long LatestExpiryMs)
    {
        /// <summary>Orders the ranges by their last use, for eviction.</summary>
        public long Number { get; init; }

        public Range Span(Range other) => new(
            Lowest < other.Lowest ? Lowest : other.Lowest,
            Highest > other.Highest ? Highest : other.Highest,
            Math.Max(LatestExpiryMs, other.LatestExpiryMs));

        public bool IsInvalidatedBy(Key key, CachedKeyState written) => written.HasValue && Lowest <= key && key <= Highest
            && written.Record!.Versions.ExpiresAtMs is var expiryMs && (expiryMs == 0 || expiryMs > LatestExpiryMs);
    }
}
