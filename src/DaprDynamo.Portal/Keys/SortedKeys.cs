using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>Binary search in lists that are sorted by <see cref="KeyOrder"/>.</summary>
internal static class SortedKeys
{
    /// <returns>The key's index or, if it is not listed, the bitwise complement of the index at which it belongs.</returns>
    internal static int IndexOf(IReadOnlyList<ListedKeyResponse> keys, string key)
    {
        var low = 0;
        var high = keys.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = KeyOrder.Instance.Compare(keys[middle].Key, key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }

    internal static int CountBefore(IReadOnlyList<ListedKeyResponse> keys, string next)
    {
        var index = IndexOf(keys, next);
        return index >= 0 ? index : ~index;
    }

    internal static int CountUpTo(IReadOnlyList<ListedKeyResponse> keys, string last)
    {
        var index = IndexOf(keys, last);
        return index >= 0 ? index + 1 : ~index;
    }
}
