using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>The upcoming expiry of one value.</summary>
/// <param name="ExpiresAtMs">When the value expires, in milliseconds since 1970.</param>
/// <param name="Key">The value's key.</param>
/// <param name="DotHash">Distinguishes siblings that expire at the same time.</param>
/// <param name="IsCancellation">Whether the item is a removal that arrived before the matching addition.</param>
internal readonly record struct ExpiryItem(long ExpiresAtMs, Key Key, int DotHash, bool IsCancellation)
{
    internal ExpiryItem(Key key, Sibling value)
        : this(value.ExpiresAtMs, key, value.Dot.GetHashCode(), IsCancellation: false)
    {
    }
}

/// <summary>
/// Holds the items of an <see cref="ExpiryQueue"/> sorted by expiry time, and tracks their memory use. Updates of a key can be reported out
/// of order, so a removal may arrive before its addition. The set then remembers the removal, and ignores the addition when it arrives. Not
/// thread-safe.
/// </summary>
internal sealed class ExpirySet
{
    /// <summary>
    /// The estimated memory of one item in bytes: its node in the sorted set and its key object, excluding the key's bytes.
    /// </summary>
    private const int ItemOverheadBytes = 160;

    private readonly SortedSet<ExpiryItem> _items = new(Comparer<ExpiryItem>.Create(Compare));

    /// <summary>The estimated memory that all items use, in bytes.</summary>
    internal long SizeBytes { get; private set; }

    /// <summary>Whether any item expires at or before a time.</summary>
    internal bool HasItemExpiringBy(long timeMs) => _items.Count > 0 && _items.Min.ExpiresAtMs <= timeMs;

    /// <summary>
    /// Adds an item to the set. If the item's removal arrived before this addition, the set holds a marker for that removal. The marker is
    /// then deleted and the item is not added.
    /// </summary>
    internal void Add(ExpiryItem item)
    {
        var isNew = Insert(item);
        if (!isNew && _items.TryGetValue(item, out var queued) && queued.IsCancellation)
        {
            Delete(item);
        }
    }

    /// <summary>Removes an upcoming expiry from the set.</summary>
    /// <param name="item">The expiry.</param>
    /// <param name="cancelIfAbsent">Whether to leave a marker if the expiry is not in the set yet. The marker cancels a later addition of
    /// the same expiry.</param>
    internal void Remove(ExpiryItem item, bool cancelIfAbsent)
    {
        if (_items.TryGetValue(item, out var queued) && !queued.IsCancellation)
        {
            Delete(item);
        }
        else if (cancelIfAbsent)
        {
            Insert(item with { IsCancellation = true });
        }
    }

    /// <summary>Removes and returns the item that expires first. The set must not be empty.</summary>
    internal ExpiryItem TakeEarliest() => Delete(_items.Min);

    /// <summary>Removes and returns the item that expires last. The set must not be empty.</summary>
    internal ExpiryItem TakeLatest() => Delete(_items.Max);

    /// <returns>False if the set already holds the item, or a marker for its removal.</returns>
    private bool Insert(ExpiryItem item)
    {
        var isNew = _items.Add(item);
        if (isNew)
        {
            SizeBytes += SizeOf(item);
        }

        return isNew;
    }

    private ExpiryItem Delete(ExpiryItem item)
    {
        _items.Remove(item);
        SizeBytes -= SizeOf(item);
        return item;
    }

    private static int SizeOf(ExpiryItem item) => ItemOverheadBytes + item.Key.Utf8.Length;

    /// <summary>
    /// Orders items by expiry time, then key, then dot hash. It ignores <see cref="ExpiryItem.IsCancellation"/>, so that a scheduled expiry
    /// and the item that cancels it compare as equal.
    /// </summary>
    private static int Compare(ExpiryItem one, ExpiryItem other)
    {
        if (one.ExpiresAtMs != other.ExpiresAtMs)
        {
            return one.ExpiresAtMs.CompareTo(other.ExpiresAtMs);
        }

        var byKey = one.Key.CompareTo(other.Key);
        return byKey != 0 ? byKey : one.DotHash.CompareTo(other.DotHash);
    }
}
