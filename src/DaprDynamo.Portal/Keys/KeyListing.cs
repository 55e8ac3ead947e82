using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// The list of keys on a portal page. It loads a few hundred keys per request until it is complete, is stopped, or reaches its size limit.
/// Any thread may read <see cref="Current"/>. Only the page changes the listing, on its synchronization context.
/// </summary>
/// <param name="pages">Reads pages of keys.</param>
/// <param name="replicas">Compares replicas.</param>
internal sealed class KeyListing(KeyPageReader pages, ReplicaReader replicas) : IChangeSource, IDisposable
{
    /// <summary>The number of keys after which the listing pauses until the user resumes it.</summary>
    internal const int KeysLoadedBeforeAutoPause = 10_000;

    // The page size if the listing compares replicas. It is smaller, because each key then costs one request per replica.
    private const int ReplicaComparisonPageSize = 50;

    private readonly ChangeNotifier _subscribers = new();

    // Changes that arrive while a page is being read. They are applied after that page, which may be older than they are.
    private readonly Dictionary<string, ListedKeyResponse?> _deferredChanges = new(StringComparer.Ordinal);
    private readonly HashSet<string> _prefixMatches = new(StringComparer.Ordinal);
    private volatile ListedKeys _current = new();
    private CancellationTokenSource? _loadCancellation;
    private int _pauseAtCount = KeysLoadedBeforeAutoPause;

    // While a paused listing is reloaded, the key at which it pauses again; otherwise null.
    private string? _pauseAtKey;
    private bool _prefersSeek;

    // Where the last check for empty folders ended. The next one continues there, so that busy folders do not starve later ones.
    private string _foldersCheckedUpTo = "";

    /// <summary>The keys and the progress. The instance changes only if something that a page shows has changed.</summary>
    internal ListedKeys Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <inheritdoc/>
    public void Dispose() => _loadCancellation?.Cancel();

    /// <summary>
    /// Restarts the listing with a new filter. Loaded keys that match the new filter remain, so that the list does not flicker while the
    /// user types.
    /// </summary>
    /// <param name="query">The filter.</param>
    /// <param name="prefersSeek">Whether a search omits the full scan if it finds keys that start with its text.</param>
    internal Task StartAsync(KeyQuery query, bool prefersSeek = false)
    {
        _pauseAtCount = KeysLoadedBeforeAutoPause;
        _pauseAtKey = null;
        _prefersSeek = prefersSeek;
        var remaining = _current.Keys.Where(listed => !listed.IsFolder() && query.Accepts(listed) && query.FolderOf(listed.Key) is null);
        return ScanAsync(new() { Query = query, Keys = query.DivergentReplicasOnly ? [] : [.. remaining] });
    }

    /// <summary>Reads the loaded keys again, because changes may have been missed. A paused listing pauses at the same key.</summary>
    internal Task ReloadAsync()
    {
        _pauseAtKey = _current.State == ListingState.Paused ? _current.ScannedUpTo : _pauseAtKey;
        return ScanAsync(new() { Query = _current.Query, Keys = _current.Keys, IsSeek = _current.IsSeek, IsReload = true });
    }

    /// <summary>Resumes the listing after the last page that was read.</summary>
    internal Task ResumeAsync()
    {
        _pauseAtCount = CountUpTo(_current.Keys, _current.ScannedUpTo) + KeysLoadedBeforeAutoPause;
        _pauseAtKey = null;
        return ScanAsync(_current with { State = ListingState.Reading, Error = null });
    }

    /// <summary>Pauses the listing.</summary>
    internal void Stop()
    {
        if (_current.State == ListingState.Reading)
        {
            _loadCancellation?.Cancel();
            Publish(Paused(_current));
        }
    }

    /// <summary>Applies changes from a watch, so that the list stays current without being reloaded.</summary>
    /// <param name="changes">Each changed key with its details, which are null if it has no value.</param>
    internal void Apply(IReadOnlyDictionary<string, ListedKeyResponse?> changes)
    {
        foreach (var (key, details) in changes)
        {
            _deferredChanges[key] = details;
        }

        if (_current.State != ListingState.Reading)
        {
            Publish(_current);
        }
    }

    /// <summary>
    /// Reads one page of the folders that may have become empty. The caller must not apply changes until this completes, because the page
    /// may be older than they are.
    /// </summary>
    internal async Task RemoveEmptyFoldersAsync(CancellationToken cancellationToken)
    {
        var start = _current;
        var folders = start.PossiblyEmptyFolders;
        if (folders.IsEmpty || start.State == ListingState.Reading)
        {
            return;
        }

        var first = folders.FirstOrDefault(folder => KeyOrder.Instance.Compare(folder, _foldersCheckedUpTo) > 0) ?? folders[0];
        var from = CountBefore(start.Keys, first);
        var after = from == 0 ? "" : start.Keys[from - 1].Key;
        var limit = Math.Clamp(CountUpTo(start.Keys, folders[^1]) - from, 1, KeyPageReader.PageSize);
        try
        {
            var page = await pages.ReadAsync(start.Query, after, limit, cancellationToken);
            _foldersCheckedUpTo = page.Next ?? "";
            if (ReferenceEquals(_current, start))
            {
                Publish(start.WithoutEmptyFolders(page, after));
            }
        }
        catch (DaprDynamoException)
        {
            // The folders stay marked, so the next call checks them.
        }
    }

    private async Task ScanAsync(ListedKeys start)
    {
        _loadCancellation?.Cancel();
        using var run = new CancellationTokenSource();
        _loadCancellation = run;
        Publish(start);
        try
        {
            await ReadAsync(run.Token);
        }
        catch (DaprDynamoException failure) when (!run.IsCancellationRequested)
        {
            Publish(_current with { State = ListingState.Failed, Error = failure.Message });
        }
        catch (Exception late) when (late is DaprDynamoException or OperationCanceledException)
        {
            // Ignore the cancellation: the listing was stopped or restarted.
        }
        finally
        {
            if (_loadCancellation == run)
            {
                _loadCancellation = null;
            }
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (_current.ScannedUpTo.Length == 0)
        {
            await ReadPrefixMatchesAsync(_current.Query, cancellationToken);
        }

        var query = _current.Scope;
        var pageSize = query.DivergentReplicasOnly ? ReplicaComparisonPageSize : KeyPageReader.PageSize;
        while (_current.State == ListingState.Reading)
        {
            var page = await pages.ReadAsync(query, _current.ScannedUpTo, pageSize, cancellationToken);
            var accepted = await FilterAsync(query, page.Keys, cancellationToken);
            Publish(WithPage(_current, page, accepted));
        }
    }

    /// <summary>
    /// Loads the keys that start with the search text, ahead of the other matches. One prefix query finds them quickly, whereas keys that
    /// only contain the text need a full scan.
    /// </summary>
    private async Task ReadPrefixMatchesAsync(KeyQuery query, CancellationToken cancellationToken)
    {
        _prefixMatches.Clear();
        if (query.Search.Length == 0 || _current.IsSeek)
        {
            return;
        }

        var page = await pages.ReadAsync(query.Prefix + query.Search, "", KeyPageReader.PageSize, cancellationToken);
        var matches = await FilterAsync(query, page.Keys, cancellationToken);
        if (_prefersSeek && page.Keys.Count > 0)
        {
            var seek = _current with { IsSeek = true };
            Publish(WithPage(seek with { Keys = [.. seek.Keys.Where(seek.Scope.Accepts)] }, page, matches));
            return;
        }

        _prefixMatches.UnionWith(matches.Select(listed => listed.Key));
        var others = _current.Keys.Where(listed => !_prefixMatches.Contains(listed.Key));
        Publish(_current with { Keys = [.. others.Concat(matches).OrderBy(listed => listed.Key, KeyOrder.Instance)] });
    }

    private async Task<List<ListedKeyResponse>> FilterAsync(
        KeyQuery query, IReadOnlyList<ListedKeyResponse> page, CancellationToken cancellationToken)
    {
        var accepted = page.Where(query.Accepts).ToList();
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
        var scanned = CountUpTo(listed.Keys, listed.ScannedUpTo);
        var from = accepted is [var first, ..] ? Math.Min(scanned, CountBefore(listed.Keys, first.Key)) : scanned;
        var to = page.Next is null ? listed.Keys.Count : Math.Max(from, CountUpTo(listed.Keys, page.Next));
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
            || (_pauseAtKey is not null && KeyOrder.Instance.Compare(page.Next, _pauseAtKey) >= 0);
        return isAtPause ? Paused(next) : next;
    }

    /// <summary>Pauses a scan, and drops the keys that remain from an earlier scan. They may have been deleted since.</summary>
    private ListedKeys Paused(ListedKeys listed)
    {
        var scanned = CountUpTo(listed.Keys, listed.ScannedUpTo);
        return listed with
        {
            State = ListingState.Paused,
            Keys = [.. listed.Keys.Where((key, index) => index < scanned || _prefixMatches.Contains(key.Key))],
        };
    }

    private void Publish(ListedKeys listed)
    {
        var next = Truncated(listed.WithChanges(_deferredChanges));
        _deferredChanges.Clear();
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

    private static int CountBefore(IReadOnlyList<ListedKeyResponse> keys, string next)
    {
        var index = SortedKeys.IndexOf(keys, next);
        return index >= 0 ? index : ~index;
    }

    private static int CountUpTo(IReadOnlyList<ListedKeyResponse> keys, string last)
    {
        var index = SortedKeys.IndexOf(keys, last);
        return index >= 0 ? index + 1 : ~index;
    }
}
