using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Orders keys by their UTF-8 bytes, as nodes do. .NET's ordinal order differs for characters above U+FFFF, such as emoji.
/// </summary>
public sealed class KeyOrder : IComparer<string>
{
    private KeyOrder()
    {
    }

    /// <summary>The only instance.</summary>
    public static KeyOrder Instance { get; } = new();

    /// <inheritdoc/>
    public int Compare(string? x, string? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        var same = x.AsSpan().CommonPrefixLength(y);
        return same == x.Length || same == y.Length ? x.Length.CompareTo(y.Length) : RankOf(x[same]).CompareTo(RankOf(y[same]));
    }

    /// <summary>Finds a key in a sorted list by binary search.</summary>
    /// <returns>The key's index or, if it is not listed, the bitwise complement of the index at which it belongs.</returns>
    internal static int IndexOf(IReadOnlyList<ListedKeyResponse> keys, string key) => IndexOf(keys, listed => listed.Key, key);

    /// <summary>Finds a key by binary search in a list of items that are sorted by their keys.</summary>
    /// <returns>The item's index or, if there is none, the bitwise complement of the index at which it belongs.</returns>
    internal static int IndexOf<T>(IReadOnlyList<T> items, Func<T, string> keyOf, string key)
    {
        var low = 0;
        var high = items.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = Instance.Compare(keyOf(items[middle]), key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    // Surrogates encode code points above U+FFFF, so they must sort after all other UTF-16 code units.
    private static int RankOf(char letter) => char.IsSurrogate(letter) ? letter + char.MaxValue : letter;
}
