using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>The direction of a listing, with binary search in its entries. In both directions, the empty position comes first.</summary>
internal sealed class ListingOrder(bool isReversed) : IComparer<string>
{
    private static readonly ListingOrder Ascending = new(isReversed: false);
    private static readonly ListingOrder Descending = new(isReversed: true);

    internal bool IsReversed => isReversed;

    internal static ListingOrder Of(bool isReversed) => isReversed ? Descending : Ascending;

    public int Compare(string? x, string? y) =>
        isReversed && x is not "" && y is not "" ? KeyOrder.Instance.Compare(y, x) : KeyOrder.Instance.Compare(x, y);

    /// <returns>The key's index or, if it is not listed, the bitwise complement of the index at which it belongs.</returns>
    internal int IndexOf(IReadOnlyList<ListedKeyResponse> keys, string key)
    {
        var low = 0;
        var high = keys.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = Compare(keys[middle].Key, key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    internal int CountBefore(IReadOnlyList<ListedKeyResponse> keys, string next)
    {
        var index = IndexOf(keys, next);
        return index >= 0 ? index : ~index;
    }

    internal int CountUpTo(IReadOnlyList<ListedKeyResponse> keys, string last)
    {
        var index = IndexOf(keys, last);
        return index >= 0 ? index + 1 : ~index;
    }
}
