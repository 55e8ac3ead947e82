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

    /// <summary>The keys found so far, in the order of their UTF-8 bytes.</summary>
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

    /// <summary>Whether a change of a key can affect the list. While a page is being read, that is true of every matching key.</summary>
    internal bool Follows(string key) =>
        Query.MatchesPrefixAndSearch(key) && (State == ListingState.Reading || MayInsert(key) || KeyOrder.IndexOf(Keys, key) >= 0);

    /// <summary>Whether a key that is not listed must be added if it matches. Replicas are compared only during the scan.</summary>
    internal bool MayInsert(string key) =>
        !Query.DivergentReplicasOnly && (State == ListingState.Complete || KeyOrder.Instance.Compare(key, ScannedUpTo) <= 0);
}
