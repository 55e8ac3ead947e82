namespace DaprDynamo.Core.Ring;

/// <summary>
/// The keys that a listing has yet to return, and their order. Stores, replicas and coordinators compare positions only through this type,
/// so that one algorithm serves both directions. The default value selects all keys, in ascending byte order.
/// </summary>
/// <param name="Prefix">The keys' prefix; null for all keys.</param>
/// <param name="After">The position after which the listing continues, in its own direction; null for the first page.</param>
public readonly record struct ScanRange(Key? Prefix = null, Key? After = null) : IComparer<Key>
{
    /// <summary>The lowest key of the range, in either direction; null for no bound.</summary>
    public Key? Start { get; init; }

    /// <summary>The lowest key above the range, in either direction; null for no bound.</summary>
    public Key? End { get; init; }

    /// <summary>Whether the order is descending.</summary>
    public bool IsReversed { get; init; }

    /// <summary>Whether the range has neither a bound nor a reversed order.</summary>
    public bool IsPlainPrefix => Start is null && End is null && !IsReversed;

    /// <summary>Compares keys in the order of the listing. Null is the position before the first key.</summary>
    public int Compare(Key? x, Key? y) =>
        IsReversed && x is not null && y is not null ? y.CompareTo(x) : Comparer<Key>.Default.Compare(x, y);

    /// <summary>Returns whether the listing has yet to return a key.</summary>
    public bool Contains(Key key) => key.StartsWith(Prefix) && !IsBelow(key) && !IsAbove(key) && Compare(key, After) > 0;

    /// <summary>Returns whether a key lies beyond the range, and so do all that follow it.</summary>
    public bool EndsBefore(Key key) => IsReversed ? IsBelow(key) : IsAbove(key);

    /// <summary>Returns the rest of the range.</summary>
    public ScanRange ContinueAfter(Key? position) => this with { After = position };

    /// <summary>Returns the key at which a scan begins. At most that key itself precedes the range.</summary>
    /// <returns>Null to begin with the first key of the order.</returns>
    public Key? FindFirstKey()
    {
        var (ofPrefix, ofBounds) = IsReversed ? (Prefix?.GreatestExtension(Key.MaxSizeBytes), End) : (Prefix, Start);
        return LaterOf(LaterOf(ofPrefix, ofBounds), After);
    }

    private Key? LaterOf(Key? one, Key? other) => Compare(one, other) >= 0 ? one : other;

    private bool IsBelow(Key key) => key < Start || key < Prefix;

    private bool IsAbove(Key key) => (End is not null && key >= End) || (key > Prefix && !key.StartsWith(Prefix));
}
