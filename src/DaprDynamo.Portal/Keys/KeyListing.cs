using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>The progress of a key listing.</summary>
public enum ListingState
{
    /// <summary>More keys are being read.</summary>
    Reading,

    /// <summary>All keys were read.</summary>
    Complete,

    /// <summary>The user stopped the listing, or it reached its size limit. It can be resumed.</summary>
    Paused,

    /// <summary>No node responded. The listing can be resumed.</summary>
    Failed,
}

/// <summary>
/// The list of keys on a portal page. It loads a few hundred keys per request until it is complete, is stopped, or reaches its size limit.
/// It is not thread-safe: only its page uses it, on that page's synchronization context.
/// </summary>
/// <param name="nodes">Calls the nodes' admin API.</param>
/// <param name="cluster">Provides the reachable nodes.</param>
/// <param name="replicas">Compares replicas.</param>
public sealed class KeyListing(DaprDynamoAdminClient nodes, LiveCluster cluster, ReplicaReader replicas) : IDisposable
{
    /// <summary>The number of keys after which the listing pauses until the user resumes it.</summary>
    internal const int KeysLoadedBeforeAutoPause = 10_000;

    private const int PageSize = 500;

    // The upper bound on the keys that are loaded before the listing pauses. Keys arrive in whole batches, so the last batch can overshoot
    // the pause threshold.
    private const int MaxLoadedKeysBeforePause = KeysLoadedBeforeAutoPause + PageSize;

    // The page size if the listing compares replicas. It is smaller, because each key then costs one request per replica.
    private const int ReplicaComparisonPageSize = 50;
    private const int MaxSizeLookupsPerRefresh = 4;
    private const int MaxKeysAwaitingSizeRefresh = 200;

    private readonly HashSet<string> _staleSizeKeys = new(StringComparer.Ordinal);
    private List<ListedKeyResponse> _keys = [];
    private CancellationTokenSource? _loadCancellation;
    private string _resumeAfterKey = "";
    private int _maxKeys = MaxLoadedKeysBeforePause;
    private bool _isRefreshingSizes;

    /// <summary>The current filter.</summary>
    internal KeyQuery Query { get; private set; } = KeyQuery.All;

    /// <summary>The keys found so far, in the order of their UTF-8 bytes.</summary>
    internal IReadOnlyList<ListedKeyResponse> Keys => _keys;

    /// <summary>Incremented on every change, so that the page knows when to render.</summary>
    internal long Version { get; private set; }

    /// <summary>The listing's progress.</summary>
    internal ListingState State { get; private set; } = ListingState.Reading;

    /// <summary>The number of keys scanned, including those that the filter excluded.</summary>
    internal int ScannedCount { get; private set; }

    /// <summary>The number of partitions for which no replica responded. Their keys are missing from the list.</summary>
    internal int MissingPartitions { get; private set; }

    /// <summary>The error message if the listing failed; otherwise null.</summary>
    internal string? Error { get; private set; }

    /// <inheritdoc/>
    public void Dispose() => _loadCancellation?.Cancel();

    /// <summary>
    /// Restarts the listing with a new filter. Loaded keys that match the new filter remain, so that the list does not flicker while the
    /// user types.
    /// </summary>
    internal Task StartAsync(KeyQuery query)
    {
        _keys = query.DivergentReplicasOnly ? [] : [.. _keys.Where(query.Accepts)];
        Query = query;
        _resumeAfterKey = "";
        ScannedCount = 0;
        MissingPartitions = 0;
        return ResumeAsync();
    }

    /// <summary>Resumes the listing after the last page that was read.</summary>
    internal async Task ResumeAsync()
    {
        _loadCancellation?.Cancel();
        using var run = new CancellationTokenSource();
        _loadCancellation = run;
        _maxKeys = (_resumeAfterKey.Length == 0 ? 0 : IndexAfter(_resumeAfterKey)) + MaxLoadedKeysBeforePause;
        SetState(ListingState.Reading);
        try
        {
            await ReadAsync(run.Token);
        }
        catch (DaprDynamoException refused) when (_loadCancellation == run)
        {
            SetState(ListingState.Failed, refused.Message);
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

    /// <summary>Pauses the listing.</summary>
    internal void Stop()
    {
        _loadCancellation?.Cancel();
        SetState(ListingState.Paused);
    }

    /// <summary>Applies recent writes and deletes to the list, so that it stays current without being reloaded.</summary>
    internal void ApplyWrites(IEnumerable<KeyWrite> writes)
    {
        foreach (var write in writes.Where(write => Query.MatchesPrefixAndSearch(write.Key)))
        {
            var index = IndexOf(write.Key);
            var known = index >= 0 ? _keys[index] : null;
            var now = (known ?? new ListedKeyResponse(write.Key, 1, 0, write.At)) with { Siblings = write.Siblings, ChangedAt = write.At };
            if (write.Siblings == 0 || !Query.Accepts(now))
            {
                if (known is not null)
                {
                    _keys.RemoveAt(index);
                    Version++;
                }
            }
            else if (known is not null)
            {
                _keys[index] = now;
                MarkSizeStale(write.Key);
                Version++;
            }
            else if (!Query.DivergentReplicasOnly && IsInLoadedRange(write.Key))
            {
                _keys.Insert(~index, now);
                MarkSizeStale(write.Key);
                Version++;
            }
        }

        if (State != ListingState.Reading && _keys.Count > _maxKeys)
        {
            TruncateToLimit();
        }
    }

    /// <summary>Fetches the current size of a few recently written keys, because write events do not include the size.</summary>
    internal async Task RefreshSizesAsync()
    {
        if (_isRefreshingSizes || _staleSizeKeys.Count == 0 || cluster.Current.ReachableNodes.FirstOrDefault() is not { } node)
        {
            return;
        }

        _isRefreshingSizes = true;
        try
        {
            // Refresh a few key sizes per call, or only one if many are outdated. Many outdated sizes mean that writes are frequent, so the
            // cluster is already busy.
            foreach (var key in _staleSizeKeys.Take(_staleSizeKeys.Count < MaxKeysAwaitingSizeRefresh ? MaxSizeLookupsPerRefresh : 1)
                .ToList())
            {
                _staleSizeKeys.Remove(key);
                var page = await nodes.ReadKeysAsync(node, key, after: "", limit: 1, CancellationToken.None);
                if (page.Keys is [var found, ..] && found.Key == key && IndexOf(key) is >= 0 and var index)
                {
                    _keys[index] = _keys[index] with { SizeBytes = found.SizeBytes };
                    Version++;
                }
            }
        }
        catch (DaprDynamoException)
        {
            // If the request fails, keep showing the key's previous size.
        }
        finally
        {
            _isRefreshingSizes = false;
        }
    }

    private async Task ReadAsync(CancellationToken cancellationToken)
    {
        if (_resumeAfterKey.Length == 0 && Query.Search.Length > 0)
        {
            await ReadPrefixMatchesAsync(cancellationToken);
        }

        for (var found = 0; found < KeysLoadedBeforeAutoPause;)
        {
            var page = await ReadPageAsync(
                Query.Prefix, _resumeAfterKey, Query.DivergentReplicasOnly ? ReplicaComparisonPageSize : PageSize, cancellationToken);
            var accepted = await FilterAsync(page.Keys, cancellationToken);
            ReplaceKeyRange(_resumeAfterKey, page.Next, accepted);
            found += accepted.Count;
            ScannedCount += page.Keys.Count;
            MissingPartitions = Math.Max(MissingPartitions, page.MissingPartitions.Count);
            if (page.Next is null)
            {
                SetState(ListingState.Complete);
                return;
            }

            _resumeAfterKey = page.Next;
            Version++;
        }

        SetState(ListingState.Paused);
    }

    /// <summary>
    /// Loads the keys that start with the search text, ahead of the other matches. One prefix query finds them quickly, whereas keys that
    /// only contain the text need a full scan.
    /// </summary>
    private async Task ReadPrefixMatchesAsync(CancellationToken cancellationToken)
    {
        var page = await ReadPageAsync(Query.Prefix + Query.Search, "", PageSize, cancellationToken);
        foreach (var listed in await FilterAsync(page.Keys, cancellationToken))
        {
            if (IndexOf(listed.Key) is < 0 and var index)
            {
                _keys.Insert(~index, listed);
            }
        }

        Version++;
    }

    private async Task<List<ListedKeyResponse>> FilterAsync(IReadOnlyList<ListedKeyResponse> page, CancellationToken cancellationToken)
    {
        var accepted = page.Where(Query.Accepts).ToList();
        return Query.DivergentReplicasOnly
            ? await replicas.FilterByDivergentReplicasAsync(accepted, listed => listed.Key, cancellationToken)
            : accepted;
    }

    /// <summary>Reads a page from the first node that responds. A node that is listed as reachable may just have failed.</summary>
    private async Task<KeysResponse> ReadPageAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var error = new DaprDynamoException("No node is reachable.");
        foreach (var node in cluster.Current.ReachableNodes)
        {
            try
            {
                var page = await nodes.ReadKeysAsync(node, prefix, after, limit, cancellationToken);
                // Discard a response that was in flight when the listing was stopped.
                cancellationToken.ThrowIfCancellationRequested();
                return page;
            }
            catch (DaprDynamoException failure)
            {
                error = failure;
            }
        }

        throw error;
    }

    /// <summary>Replaces the loaded keys in a page's key range with that page's keys.</summary>
    private void ReplaceKeyRange(string after, string? next, List<ListedKeyResponse> page)
    {
        var from = after.Length == 0 ? 0 : IndexAfter(after);
        var to = next is null ? _keys.Count : Math.Max(from, IndexAfter(next));
        _keys.RemoveRange(from, to - from);
        _keys.InsertRange(from, page);
    }

    /// <summary>
    /// Truncates the list to its size limit, because new writes could grow it without bound. Resuming the listing loads the dropped keys
    /// again.
    /// </summary>
    private void TruncateToLimit()
    {
        _keys.RemoveRange(_maxKeys, _keys.Count - _maxKeys);
        var last = _keys[^1].Key;
        if (IsInLoadedRange(last))
        {
            _resumeAfterKey = last;
        }

        SetState(State == ListingState.Complete ? ListingState.Paused : State, Error);
    }

    private int IndexAfter(string key) => IndexOf(key) is >= 0 and var index ? index + 1 : ~IndexOf(key);

    private int IndexOf(string key) => _keys.BinarySearch(new ListedKeyResponse(key, 0, 0, default), ByKey);

    private bool IsInLoadedRange(string key) => State == ListingState.Complete || KeyOrder.Instance.Compare(key, _resumeAfterKey) <= 0;

    private void MarkSizeStale(string key)
    {
        if (_staleSizeKeys.Count < MaxKeysAwaitingSizeRefresh)
        {
            _staleSizeKeys.Add(key);
        }
    }

    private void SetState(ListingState state, string? error = null)
    {
        State = state;
        Error = error;
        Version++;
    }

    private static readonly Comparer<ListedKeyResponse> ByKey = Comparer<ListedKeyResponse>.Create(
        static (one, other) => KeyOrder.Instance.Compare(one.Key, other.Key));
}
