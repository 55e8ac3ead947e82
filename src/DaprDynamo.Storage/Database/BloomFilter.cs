namespace DaprDynamo.Storage.Database;

/// <summary>
/// A Bloom filter of 64-bit hashes. All bits of a hash lie in one word, so a lookup costs one memory access. At its capacity, it uses 1.3
/// bytes per hash and has about 2 % false positives. Thread-safe.
/// </summary>
/// <param name="capacity">The number of hashes for which the filter is sized. More can be added, at a higher error rate.</param>
internal sealed class BloomFilter(long capacity)
{
    private const int HashesPerWord = 6;
    private const int BitsPerHash = 4;
    private const int BitIndexWidth = 6;

    private readonly ulong[] _words = new ulong[(capacity / HashesPerWord) + 1];

    /// <summary>Returns the capacity of a filter that takes this much memory.</summary>
    public static long CapacityOf(long sizeBytes) => sizeBytes / sizeof(ulong) * HashesPerWord;

    /// <summary>Adds a hash, whose bits must be uniformly distributed.</summary>
    /// <returns>False if the filter already seemed to contain it.</returns>
    public bool Add(ulong hash)
    {
        var mask = MaskOf(hash);
        var previous = Interlocked.Or(ref WordOf(hash), mask);
        return (previous & mask) != mask;
    }

    /// <summary>Returns false only if the hash was never added.</summary>
    public bool MayContain(ulong hash)
    {
        var mask = MaskOf(hash);
        return (Volatile.Read(ref WordOf(hash)) & mask) == mask;
    }

    // The lowest bits of the hash select the bits within a word.
    private static ulong MaskOf(ulong hash)
    {
        var mask = 0UL;
        for (var i = 0; i < BitsPerHash; i++)
        {
            mask |= 1UL << (int)((hash >> (i * BitIndexWidth)) % 64);
        }

        return mask;
    }

    // Use the middle bits for the word. The highest bits of a key's hash are its partition, and a node stores only some partitions.
    private ref ulong WordOf(ulong hash) => ref _words[(uint)(hash >> (BitsPerHash * BitIndexWidth)) % (uint)_words.Length];
}
