using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage;

/// <summary>
/// Remembers approximately which keys have recently missed a cache, in two bytes per key. A later key may displace an earlier one, and one
/// unknown key in about 65,000 is mistaken for a known one. Not thread-safe.
/// </summary>
/// <param name="capacity">The number of keys to remember; at least 1.</param>
internal sealed class RecentMisses(int capacity)
{
    // The low bits of a ring position select the cache's shard, and its high bits the partition. Keys that are read together often share
    // those, so the slot and the fingerprint come from the bits in between.
    private const int FingerprintShift = 8;
    private const int SlotShift = 24;

    private readonly ushort[] _fingerprints = new ushort[capacity];

    /// <summary>Records a miss.</summary>
    /// <returns>Whether the key has missed recently before.</returns>
    public bool Add(Key key)
    {
        var slot = (uint)(key.RingPosition >> SlotShift) % (uint)_fingerprints.Length;
        var fingerprint = (ushort)(key.RingPosition >> FingerprintShift);
        var isRepeated = _fingerprints[slot] == fingerprint;
        _fingerprints[slot] = fingerprint;
        return isRepeated;
    }
}
