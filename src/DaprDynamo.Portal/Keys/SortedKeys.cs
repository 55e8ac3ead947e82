using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>Binary search in lists that are sorted by <see cref="KeyOrder"/>.</summary>
internal static class SortedKeys
{
    /// <returns>The key's index or, if it is not listed, the bitwise complement of the index at which it belongs.</returns>
    internal static int IndexOf(IReadOnlyList<ListedKeyResponse> keys, string key) => IndexOf(keys, listed => listed.Key, key);

    /// <returns>The item's index if it is found; otherwise, the bitwise complement of the index at which it belongs.</returns>
    internal static int IndexOf<T>(IReadOnlyList<T> items, Func<T, string> keyOf, string key)
    {
        var low = 0;
        var high = items.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = KeyOrder.Instance.Compare(keyOf(items[middle]), key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }
}
