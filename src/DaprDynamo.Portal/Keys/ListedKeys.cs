using System.Collections.Immutable;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;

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

/// <summary>An immutable snapshot of a <see cref="KeyListing"/>.</summary>
public sealed record ListedKeys
{
    /// <summary>The filter.</summary>
    public KeyQuery Query { get; init; } = KeyQuery.All;

    /// <summary>The keys and folders (see <see cref="ListedFolder"/>) found so far, in the order of their UTF-8 bytes.</summary>
    public IReadOnlyList<ListedKeyResponse> Keys { get; init; } = [];

    /// <summary>The listing's progress.</summary>
    public ListingState State { get; init; } = ListingState.Reading;

    /// <summary>The key up to which the scan has got; empty at its start.</summary>
    public string ScannedUpTo { get; init; } = "";

    /// <summary>The number of keys scanned, including those that the filter excluded.</summary>
    public int ScannedCount { get; init; }

    /// <summary>The number of partitions for which no replica responded. Their keys are missing from the list.</summary>
    public int MissingPartitions { get; init; }

    /// <summary>The error message if the listing failed; otherwise null.</summary>
    public string? Error { get; init; }

    /// <summary>Whether the scan was started because changes may have been missed.</summary>
    internal bool IsReload { get; init; }

    /// <summary>Whether the list still shows keys from before a gap, which the reload has not reached yet.</summary>
    internal bool HasKeysFromBeforeGap =>
        IsReload && State == ListingState.Reading && Keys is [.., var last] && KeyOrder.Instance.Compare(last.Key, ScannedUpTo) > 0;

    /// <summary>Whether the listing has only the keys that start with the search text, which it finds without a full scan.</summary>
    internal bool IsSeek { get; init; }

    /// <summary>The filter that is in effect.</summary>
    internal KeyQuery Scope => IsSeek ? Query with { Prefix = Query.Prefix + Query.Search, Search = "" } : Query;

    /// <summary>The listed folders that have lost a key, and must be read to find out whether it was their last.</summary>
    internal ImmutableSortedSet<string> PossiblyEmptyFolders { get; init; } = ImmutableSortedSet.Create<string>(KeyOrder.Instance);

    /// <summary>Whether a change of a key can affect the list. While a page is being read, that is true of every matching key.</summary>
    internal bool Follows(string key, bool hasValue)
    {
        if (!Scope.MatchesPrefixAndSearch(key))
        {
            return false;
        }

        var folder = Query.FolderOf(key);
        var isListed = SortedKeys.IndexOf(Keys, folder ?? key) >= 0;

        // Ignore writes in a folder that is known to exist, because each would cost a lookup.
        var changesListedEntry = folder is null || !hasValue || PossiblyEmptyFolders.Contains(folder);
        return State == ListingState.Reading || (isListed ? changesListedEntry : MayInsert(folder ?? key));
    }

    /// <summary>Whether a key that is not listed must be added if it matches. Replicas are compared only during the scan.</summary>
    internal bool MayInsert(string key) =>
        !Query.DivergentReplicasOnly && (State == ListingState.Complete || KeyOrder.Instance.Compare(key, ScannedUpTo) <= 0);

    /// <summary>Applies changes of keys. Returns the same instance if none of them affects the list.</summary>
    internal ListedKeys WithChanges(IReadOnlyDictionary<string, ListedKeyResponse?> changes)
    {
        var scope = Scope;
        var possiblyEmpty = PossiblyEmptyFolders;
        List<ListedKeyResponse>? changed = null;
        foreach (var (key, details) in changes.Where(change => scope.MatchesPrefixAndSearch(change.Key)))
        {
            var folder = scope.FolderOf(key);
            var keys = changed ?? Keys;
            var index = SortedKeys.IndexOf(keys, folder ?? key);
            if (folder is not null && details is null)
            {
                possiblyEmpty = index >= 0 ? possiblyEmpty.Add(folder) : possiblyEmpty;
                continue;
            }

            var entry = folder is null ? details : ListedFolder.Of(folder);
            var before = index >= 0 ? keys[index] : null;
            var isListed = entry is not null && scope.Accepts(entry) && (before is not null || MayInsert(entry.Key));
            var after = isListed ? entry : null;
            if ((before?.Siblings, before?.SizeBytes, before?.ExpiresAt) == (after?.Siblings, after?.SizeBytes, after?.ExpiresAt))
            {
                continue;
            }

            changed ??= CopyWithSpareCapacity(keys, changes.Count);
            if (after is null)
            {
                changed.RemoveAt(index);
            }
            else if (before is null)
            {
                changed.Insert(~index, after);
            }
            else
            {
                changed[index] = after;
            }
        }

        var isUnchanged = changed is null && possiblyEmpty == PossiblyEmptyFolders;
        return isUnchanged ? this : this with { Keys = changed ?? Keys, PossiblyEmptyFolders = possiblyEmpty };
    }

    /// <summary>Resolves the <see cref="PossiblyEmptyFolders"/> that a page covers, and removes those that it does not list.</summary>
    /// <param name="after">The entry after which the page starts.</param>
    internal ListedKeys WithoutEmptyFolders(KeysResponse page, string after)
    {
        var found = page.Keys.Select(entry => entry.Key).ToHashSet(StringComparer.Ordinal);
        var empty = PossiblyEmptyFolders.Where(folder => !found.Contains(folder) && IsCovered(folder)).ToHashSet(StringComparer.Ordinal);
        var unresolved = PossiblyEmptyFolders.Except(found).Except(empty);
        return unresolved.Count == PossiblyEmptyFolders.Count
            ? this
            : this with { Keys = [.. Keys.Where(entry => !empty.Contains(entry.Key))], PossiblyEmptyFolders = unresolved };

        // A page can end within a folder, among its deleted keys.
        bool IsCovered(string folder) =>
            page.MissingPartitions.Count == 0
            && KeyOrder.Instance.Compare(folder, after) > 0
            && (page.Next is not { } end
                || (KeyOrder.Instance.Compare(folder, end) < 0 && !end.StartsWith(folder, StringComparison.Ordinal)));
    }

    // A copy without spare capacity would double in size at the first insertion.
    private static List<ListedKeyResponse> CopyWithSpareCapacity(IReadOnlyList<ListedKeyResponse> keys, int spareCount)
    {
        var copy = new List<ListedKeyResponse>(keys.Count + spareCount);
        copy.AddRange(keys);
        return copy;
    }
}
