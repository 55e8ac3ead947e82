using System.Runtime.InteropServices;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Finds the watches of a key and of its prefixes. A lookup costs one probe per distinct prefix length, however many watches there are.
/// </summary>
internal sealed class WatchIndex
{
    private readonly Dictionary<byte[], List<ChangeWatch>> _watchesByKey = new(BytesComparer.Instance);
    private readonly SortedDictionary<int, Dictionary<byte[], List<ChangeWatch>>> _prefixWatchesByLength = [];

    internal void Add(ChangeWatch watch, byte[] bytes, bool isPrefix)
    {
        if (isPrefix && !_prefixWatchesByLength.ContainsKey(bytes.Length))
        {
            _prefixWatchesByLength.Add(bytes.Length, new(BytesComparer.Instance));
        }

        var all = isPrefix ? _prefixWatchesByLength[bytes.Length] : _watchesByKey;
        ref var watches = ref CollectionsMarshal.GetValueRefOrAddDefault(all, bytes, out _);
        watches ??= new(capacity: 1);
        watches.Add(watch);
    }

    internal void Remove(ChangeWatch watch, byte[] bytes, bool isPrefix)
    {
        var all = isPrefix ? _prefixWatchesByLength[bytes.Length] : _watchesByKey;
        var watches = all[bytes];
        watches.Remove(watch);
        if (watches.Count == 0)
        {
            all.Remove(bytes);
        }

        if (isPrefix && all.Count == 0)
        {
            _prefixWatchesByLength.Remove(bytes.Length);
        }
    }

    /// <summary>Finds the watches that match a key.</summary>
    /// <param name="key">The key's bytes.</param>
    /// <param name="found">Receives the watches.</param>
    internal void Find(ReadOnlySpan<byte> key, List<ChangeWatch> found)
    {
        if (_watchesByKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var watches))
        {
            found.AddRange(watches);
        }

        foreach (var (length, prefixes) in _prefixWatchesByLength)
        {
            if (length > key.Length)
            {
                break;
            }

            if (prefixes.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key[..length], out watches))
            {
                found.AddRange(watches);
            }
        }
    }

    private sealed class BytesComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        internal static readonly BytesComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
