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

    /// <summary>The keys and folders (see <see cref="ListedFolder"/>) found so far, in the query's order.</summary>
    public IReadOnlyList<ListedKeyResponse> Keys { get; init; } = [];

    /// <summary>The listing's progress.</summary>
    public ListingState State { get; init; } = ListingState.Reading;

    /// <summary>The key up to which the scan has got; empty at its start.</summary>
    public string ScannedUpTo { get; init; } = "";

    /// <summary>The number of keys scanned, including those that the filter excluded.</summary>
    public int ScannedCount { get; init; }

    /// <summary>The number of partitions for which no replica responded. Their keys are missing from the list.</summary>
    public int MissingPartitions { get; init; }

    /// <summary>Set if the nodes had to scan for any page of a value filter.</summary>
    public ValueScan? Scan { get; init; }

    /// <summary>The error message if the listing failed; otherwise null.</summary>
    public string? Error { get; init; }

    /// <summary>Whether the scan was started because changes may have been missed.</summary>
    internal bool IsReload { get; init; }

    /// <summary>Whether the list still shows keys from before a gap, which the reload has not reached yet.</summary>
    internal bool HasKeysFromBeforeGap =>
        IsReload && State == ListingState.Reading && Keys is [.., var last] && Order.Compare(last.Key, ScannedUpTo) > 0;

    internal ListingOrder Order => Query.Order;

    /// <summary>The range that may be read again. It ends where a running scan continues, so that the two never overlap.</summary>
    internal ListingRange LoadedRange => State switch
    {
        ListingState.Complete => new(Order, "", UpTo: null),
        ListingState.Reading => new(Order, "", ScannedUpTo),
        _ => new ListingRange(Order, "", ScannedUpTo).Span(new(Order, "", Keys.Count > 0 ? Keys[^1].Key : "")),
    };

    /// <summary>Returns the key or folder that a change may have added, changed or removed; null if it cannot affect the list.</summary>
    internal string? FindEntryAffectedBy(string key, bool hasValue)
    {
        if (!Query.MatchesPrefixAndSearch(key))
        {
            return null;
        }

        var folder = Query.FolderOf(key);
        var entry = folder ?? key;

        // A write cannot change a folder that is listed already. During a scan, the page in flight may be older than any change.
        var isAffected = Has(entry) ? folder is null || !hasValue : MayInsert(entry);
        return isAffected || State == ListingState.Reading ? entry : null;
    }

    /// <summary>Whether a key that is not listed must be added if it matches. Replicas are compared only during the scan.</summary>
    internal bool MayInsert(string key) =>
        !Query.DivergentReplicasOnly && (State == ListingState.Complete || Order.Compare(key, ScannedUpTo) <= 0);

    /// <summary>Returns the ranges of the visible entries, extended to their neighbors, where new entries would appear.</summary>
    internal List<ListingRange> FindRangesAround(IReadOnlySet<string> visible)
    {
        List<ListingRange> ranges = Keys.Count == 0 ? [new(Order, "", UpTo: null)] : [];
        foreach (var index in visible.Select(entry => Order.IndexOf(Keys, entry)).Where(index => index >= 0).Order())
        {
            var next = index + 1 < Keys.Count ? Keys[index + 1].Key : null;
            var range = new ListingRange(Order, index > 0 ? Keys[index - 1].Key : "", next);
            if (ranges.Count > 0 && ranges[^1].Contains(Keys[index].Key))
            {
                ranges[^1] = ranges[^1].Span(range);
            }
            else
            {
                ranges.Add(range);
            }
        }

        return [.. ranges.Select(LoadedRange.Intersect)];
    }

    /// <summary>Returns the range from the previous listed entry up to an entry, which need not be listed.</summary>
    internal ListingRange RangeEndingAt(string entry) =>
        new(Order, Order.CountBefore(Keys, entry) is > 0 and var count ? Keys[count - 1].Key : "", entry);

    /// <summary>Replaces a range with the entries of a page that covers it. Returns the same instance if the list looks the same.</summary>
    internal ListedKeys WithRange(ListingRange range, KeysResponse page)
    {
        var from = Order.CountUpTo(Keys, range.After);
        var to = range.UpTo is null ? Keys.Count : Order.CountUpTo(Keys, range.UpTo);
        var before = Keys.Take(from..to).ToDictionary(entry => entry.Key, StringComparer.Ordinal);
        var found = Query.Filter(page.Keys)
            .Where(entry => range.Contains(entry.Key) && (before.ContainsKey(entry.Key) || MayInsert(entry.Key)))
            .Select(entry => before.GetValueOrDefault(entry.Key) is { } old && LookTheSame(old, entry) ? old : entry);

        // If some partitions could not be read, a key's absence from the page does not show that it has no value.
        var after = page.MissingPartitions.Count == 0
            ? found.ToList()
            : [.. found.UnionBy(before.Values, entry => entry.Key, StringComparer.Ordinal).OrderBy(entry => entry.Key, Order)];
        return after.SequenceEqual(Keys.Take(from..to)) ? this : this with { Keys = [.. Keys.Take(from), .. after, .. Keys.Skip(to)] };
    }

    // The time of a change differs between replicas. Keeping the old entry keeps its row, and so the focus.
    private static bool LookTheSame(ListedKeyResponse one, ListedKeyResponse other) => one with { ChangedAt = other.ChangedAt } == other;

    private bool Has(string entry) => Order.IndexOf(Keys, entry) >= 0;
}
