using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// The list of keys on a portal page. It loads a few hundred keys per request until it is complete, is stopped, or reaches its size limit.
/// A change only marks its range as stale, and <see cref="RereadAsync"/> then replaces the stale ranges that the user can see. Only the
/// page uses the listing, on its synchronization context.
/// </summary>
/// <param name="pages">Reads pages of keys.</param>
/// <param name="replicas">Compares replicas.</param>
/// <param name="matches">Evaluates value filters; null if no query has one.</param>
internal sealed class KeyListing(KeyPageReader pages, ReplicaReader replicas, MatchReader? matches = null) : IChangeSource, IDisposable
{
    /// <summary>The number of keys after which the listing pauses until the user resumes it.</summary>
    internal const int KeysLoadedBeforeAutoPause = 10_000;

    /// <summary>The maximum number of pages in one reread of the visible rows. Only the rows of a filter can lie that far apart.</summary>
    internal const int MaxPagesPerReread = 4;

    // The page size if the listing compares replicas. It is smaller, because each key then costs one request per replica.
    private const int ReplicaComparisonPageSize = 50;

    // Any more ranges are replaced by one that spans them all, which only causes more reading.
    private const int MaxStaleRanges = 1000;

    private readonly ChangeNotifier _subscribers = new();
    private readonly HashSet<string> _prefixMatches = new(StringComparer.Ordinal);
    private readonly LatestQuery _scan = new();
    private HashSet<ListingRange> _stale = [];
    private ListedKeys _current = new();
    private int _pauseAtCount = KeysLoadedBeforeAutoPause;

    // While a paused listing is reloaded, the key at which it pauses again; otherwise null.
    private string? _pauseAtKey;
    private int _scanNumber;

    // Where the last reread of visible rows ended. The next one continues there, so that busy ranges do not starve later ones.
    private string _rereadUpTo = "";

    /// <summary>The keys and the progress. The instance changes only if something that a page shows has changed.</summary>
    internal ListedKeys Current => _current;

    /// <summary>Whether any loaded range waits for a reread, even if it is not visible.</summary>
    internal bool HasStaleRanges => FindStale([_current.LoadedRange]).Count > 0;

    private ListingOrder Order => _current.Order;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <inheritdoc/>
    public void Dispose() => _scan.Cancel();

    /// <summary>
    /// Restarts the listing with a new filter. Loaded keys that match the new filter remain, so that the list does not flicker while the
    /// user types.
    /// </summary>
    internal Task StartAsync(KeyQuery query)
    {
        _pauseAtCount = KeysLoadedBeforeAutoPause;
        _pauseAtKey = null;
        _stale.Clear();
        _rereadUpTo = "";
        var remaining = query.Filter(_current.Keys).Where(listed => !listed.IsFolder() && query.FolderOf(listed.Key) is null);
        var canKeepKeys = !query.DivergentReplicasOnly && !query.HasValueFilter && query.Order == Order;
        return ScanAsync(new() { Query = query, Keys = canKeepKeys ? [.. remaining] : [] });
    }

    /// <summary>Reads the loaded keys again, because changes may have been missed. A paused listing pauses at the same key.</summary>
    internal Task ReloadAsync()
    {
        _pauseAtKey = _current.State == ListingState.Paused ? _current.ScannedUpTo : _pauseAtKey;
        _stale.Clear();
        return ScanAsync(new() { Query = _current.Query, Keys = _current.Keys, IsReload = true });
    }

    /// <summary>Resumes the listing after the last page that was read.</summary>
    internal Task ResumeAsync()
    {
        _pauseAtCount = Order.CountUpTo(_current.Keys, _current.ScannedUpTo) + KeysLoadedBeforeAutoPause;
        _pauseAtKey = null;
        return ScanAsync(_current with { State = ListingState.Reading, Error = null });
    }

    /// <summary>Pauses the listing.</summary>
    internal void Stop()
    {
        if (_current.State == ListingState.Reading)
        {
            _scan.Cancel();
            Publish(Paused(_current));
        }
    }

    /// <summary>Marks the ranges of changed keys as stale. Do not call it during a reread, which would clear the new marks.</summary>
    /// <param name="changes">Each changed key, with whether it has a value.</param>
    internal void Invalidate(IReadOnlyDictionary<string, bool> changes)
    {
        var entries = changes.Select(change => _current.FindEntryAffectedBy(change.Key, change.Value)).OfType<string>();
        _stale.UnionWith(entries.Select(entry => ListingRange.Around(entry, _current.Query)));
        if (_stale.Count > MaxStaleRanges)
        {
            _stale = [_stale.Aggregate(static (one, other) => one.Span(other))];
        }
    }

    /// <summary>Reads the stale ranges among the visible rows again. A range that cannot be read stays stale.</summary>
    /// <param name="visible">The keys and folders that are on or near the screen.</param>
    /// <param name="isThorough">Whether to also read a page of the hidden stale ranges, which the count of keys depends on.</param>
    /// <returns>Whether the visible rows are current.</returns>
    internal async Task<bool> RereadAsync(IReadOnlySet<string> visible, bool isThorough, CancellationToken cancellationToken)
    {
        try
        {
            for (var page = 0; page < MaxPagesPerReread && FindDue() is { Count: > 0 } due; page++)
            {
                var rest = new ListingRange(Order, _rereadUpTo, UpTo: null);
                var ahead = due.Select(rest.Intersect).Where(range => !range.IsEmpty).ToList();
                _rereadUpTo = await RereadPageAsync(ahead.Count > 0 ? ahead : due, readsFullPage: page > 0, cancellationToken);
            }

            if (isThorough && FindStale([_current.LoadedRange]) is { Count: > 0 } hidden)
            {
                await RereadPageAsync(hidden, readsFullPage: true, cancellationToken);
            }
        }
        catch (DaprDynamoException)
        {
            // The next call tries again.
        }

        return FindDue().Count == 0;

        List<ListingRange> FindDue() => FindStale(_current.FindRangesAround(visible));
    }

    private List<ListingRange> FindStale(IEnumerable<ListingRange> within) =>
        [.. within.SelectMany(range => _stale.Select(range.Intersect)).Where(static part => !part.IsEmpty)];

    /// <summary>Reads one page, from the start of the first of some ranges, and replaces the entries that the page covers.</summary>
    /// <param name="readsFullPage">False to request only as many entries as the ranges probably have. Each folder costs a seek.</param>
    /// <returns>The position at which to continue; empty to start again at the first range.</returns>
    private async Task<string> RereadPageAsync(List<ListingRange> due, bool readsFullPage, CancellationToken cancellationToken)
    {
        var span = due.Aggregate((one, other) => one.Span(other));
        var expectedCount = _current.Keys.Count(listed => span.Contains(listed.Key)) + due.Count;
        var limit = readsFullPage ? KeyPageReader.PageSize : Math.Min(expectedCount, KeyPageReader.PageSize);
        var (start, scanNumber) = (_current, _scanNumber);
        var page = await pages.ReadAsync(start.Query, span.After, limit, cancellationToken);
        if (scanNumber != _scanNumber)
        {
            // A scan has started since, and may already have newer keys.
            return "";
        }

        var read = new ListingRange(Order, span.After, page.Next).Intersect(start.LoadedRange);
        RemoveStaleRanges(read, page);

        // A page that starts within a folder can list that folder, which sorts before the page's start.
        var listed = page.Keys is [var first, ..] && first.IsFolder() && span.After.StartsWith(first.Key, StringComparison.Ordinal)
            ? _current.WithRange(_current.RangeEndingAt(first.Key), page)
            : _current;
        Publish(listed.WithRange(read, page));
        return span.Except(read).Any() ? read.UpTo ?? "" : "";
    }

    private void RemoveStaleRanges(ListingRange read, KeysResponse page)
    {
        if (page.MissingPartitions.Count > 0)
        {
            return;
        }

        _stale = [.. _stale.SelectMany(range => range.Except(read))];

        // A page can end among the deleted keys of a folder, which then sorts within the page, but may still have later keys.
        if (page.Next is { } end && read.Contains(end) && _current.Query.FolderOf(end) is { } folder && folder != end)
        {
            _stale.Add(new(Order, end, end + '\0'));
        }
    }

    private async Task ScanAsync(ListedKeys start)
    {
        _scanNumber++;
        Publish(start);
        try
        {
            await _scan.TryRunAsync(ReadAsync, CancellationToken.None);
        }
        catch (DaprDynamoException failure)
        {
            Publish(_current with { State = ListingState.Failed, Error = failure.Message });
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (_current.ScannedUpTo.Length == 0)
        {
            await ReadPrefixMatchesAsync(_current.Query, cancellationToken);
        }

        var query = _current.Query;
        while (_current.State == ListingState.Reading)
        {
            var (page, scan) = await ReadNextPageAsync(query, cancellationToken);
            var accepted = await FilterAsync(query, page.Keys, cancellationToken);
            Publish(WithPage(_current, page, accepted) with { Scan = scan ?? _current.Scan });
        }
    }

    private async Task<(KeysResponse Page, ValueScan? Scan)> ReadNextPageAsync(KeyQuery query, CancellationToken cancellationToken)
    {
        if (query.HasValueFilter)
        {
            var found = await matches!.ReadAsync(query, _current.ScannedUpTo, cancellationToken);
            return (found.ToKeys(), found.Scan);
        }

        var pageSize = query.DivergentReplicasOnly ? ReplicaComparisonPageSize : KeyPageReader.PageSize;
        return (await pages.ReadAsync(query, _current.ScannedUpTo, pageSize, cancellationToken), null);
    }

    /// <summary>
    /// Loads the matches that start with the search text, up to its first wildcard, ahead of the others. One prefix query finds them
    /// quickly, whereas keys that only contain the text need a full scan.
    /// </summary>
    private async Task ReadPrefixMatchesAsync(KeyQuery query, CancellationToken cancellationToken)
    {
        _prefixMatches.Clear();
        var start = query.SearchParts[0];
        if (start.Length == 0 || query.HasValueFilter)
        {
            return;
        }

        var starting = new KeyQuery { Prefix = query.Prefix + start, IsReversed = query.IsReversed };
        var page = await pages.ReadAsync(starting, "", KeyPageReader.PageSize, cancellationToken);
        var found = await FilterAsync(query, page.Keys, cancellationToken);
        _prefixMatches.UnionWith(found.Select(listed => listed.Key));
        var others = _current.Keys.Where(listed => !_prefixMatches.Contains(listed.Key));
        Publish(_current with { Keys = [.. others.Concat(found).OrderBy(listed => listed.Key, Order)] });
    }

    private async Task<List<ListedKeyResponse>> FilterAsync(
        KeyQuery query, IReadOnlyList<ListedKeyResponse> page, CancellationToken cancellationToken)
    {
        var accepted = query.Filter(page).ToList();
        if (query.DivergentReplicasOnly)
        {
            accepted = await replicas.FilterByDivergentReplicasAsync(accepted, listed => listed.Key, cancellationToken);
        }

        cancellationToken.ThrowIfCancellationRequested();
        return accepted;
    }

    /// <summary>Replaces the loaded keys in a page's key range with that page's keys, and decides whether the scan continues.</summary>
    private ListedKeys WithPage(ListedKeys listed, KeysResponse page, List<ListedKeyResponse> accepted)
    {
        // If the previous page ended within a folder, this page can start with that folder, which a change may have added since.
        var scanned = Order.CountUpTo(listed.Keys, listed.ScannedUpTo);
        var from = accepted is [var first, ..] ? Math.Min(scanned, Order.CountBefore(listed.Keys, first.Key)) : scanned;
        var to = page.Next is null ? listed.Keys.Count : Math.Max(from, Order.CountUpTo(listed.Keys, page.Next));
        var next = listed with
        {
            Keys = [.. listed.Keys.Take(from), .. accepted, .. listed.Keys.Skip(to)],
            ScannedUpTo = page.Next ?? listed.ScannedUpTo,
            ScannedCount = listed.ScannedCount + page.Keys.Count,
            MissingPartitions = Math.Max(listed.MissingPartitions, page.MissingPartitions.Count),
        };
        if (page.Next is null)
        {
            _pauseAtKey = null;
            return next with { State = ListingState.Complete };
        }

        var isAtPause = from + accepted.Count >= _pauseAtCount
            || (_pauseAtKey is not null && Order.Compare(page.Next, _pauseAtKey) >= 0);
        return isAtPause ? Paused(next) : next;
    }

    /// <summary>Pauses a scan, and drops the keys that remain from an earlier scan. They may have been deleted since.</summary>
    private ListedKeys Paused(ListedKeys listed)
    {
        var scanned = Order.CountUpTo(listed.Keys, listed.ScannedUpTo);
        return listed with
        {
            State = ListingState.Paused,
            Keys = [.. listed.Keys.Where((key, index) => index < scanned || _prefixMatches.Contains(key.Key))],
        };
    }

    private void Publish(ListedKeys listed)
    {
        var next = Truncated(listed);
        if (!ReferenceEquals(next, _current))
        {
            _current = next;
            _subscribers.Notify();
        }
    }

    /// <summary>
    /// Truncates the list to its size limit, because new writes could grow it without bound. Resuming the listing loads the dropped keys
    /// again. Keys arrive in whole pages, so the limit leaves room for the last page and for the prefix matches.
    /// </summary>
    private ListedKeys Truncated(ListedKeys listed)
    {
        var maxCount = _pauseAtCount + (2 * KeyPageReader.PageSize);
        if (listed.State == ListingState.Reading || listed.Keys.Count <= maxCount)
        {
            return listed;
        }

        var last = listed.Keys[maxCount - 1].Key;
        return listed with
        {
            Keys = [.. listed.Keys.Take(maxCount)],
            ScannedUpTo = listed.MayInsert(last) ? last : listed.ScannedUpTo,
            State = listed.State == ListingState.Complete ? ListingState.Paused : listed.State,
        };
    }
}
