using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Memory;

/// <summary>A set of keys that can be enumerated in byte order from any key. Not thread-safe.</summary>
internal sealed class SortedKeys
{
    private readonly SortedSet<Key> _keys = [];

    /// <summary>Adds or removes a key.</summary>
    public void Set(Key key, bool isMember) => _ = isMember ? _keys.Add(key) : _keys.Remove(key);

    public void Clear() => _keys.Clear();

    /// <summary>Enumerates the keys lazily, starting at <paramref name="first"/>, or at the lowest key if that is null.</summary>
    public IEnumerable<Key> EnumerateFrom(Key? first)
    {
        if (first is null)
        {
            return _keys;
        }

        return _keys.Max is { } last && first <= last ? _keys.GetViewBetween(first, last) : [];
    }
}
