using System.Numerics;
using System.Text;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Finds the most frequent names in a stream with the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005), in fixed memory. A
/// name that has no counter takes over the lowest one, whose previous value becomes the name's error bound. Names are hashed into small
/// buckets that each run the algorithm independently, so that counting scans only a few counters and threads rarely share a lock.
/// Thread-safe.
/// </summary>
internal sealed class HeavyHitterSketch
{
    /// <summary>The number of names that the sketch can count concurrently.</summary>
    internal const int Capacity = BucketCount * CountersPerBucket;

    private const int BucketCount = 32;
    private const int CountersPerBucket = 8;

    private readonly Bucket[] _buckets = [.. Enumerable.Range(0, BucketCount).Select(static _ => new Bucket())];

    /// <summary>Counts one occurrence of a name. It allocates only if a counter's buffer is too short for the name.</summary>
    internal void Add(ReadOnlySpan<byte> utf8Name)
    {
        var hasher = default(HashCode);
        hasher.AddBytes(utf8Name);
        var hash = hasher.ToHashCode();
        _buckets[(uint)hash % BucketCount].Add(hash, utf8Name);
    }

    /// <summary>Returns every name that has a counter, in no particular order.</summary>
    internal HotListResponse Read()
    {
        var items = new List<HotItemResponse>(Capacity);
        var maxUnlistedCount = 0L;
        foreach (var bucket in _buckets)
        {
            bucket.CopyTo(items, out var maxEvictedCount);
            maxUnlistedCount = Math.Max(maxUnlistedCount, maxEvictedCount);
        }

        return new(items.Sum(static item => item.Count + item.MaxError), items, maxUnlistedCount);
    }

    private sealed class Bucket
    {
        private const uint MinBufferSizeBytes = 64;

        private readonly Lock _lock = new();

        // Null while the bucket is unused, because even an idle node creates sketches for every interval.
        private Counter[]? _counters;
        private long _maxEvictedCount;

        internal void Add(int hash, ReadOnlySpan<byte> name)
        {
            lock (_lock)
            {
                _counters ??= new Counter[CountersPerBucket];
                ref var lowest = ref _counters[0];
                foreach (ref var counter in _counters.AsSpan())
                {
                    if (counter.Hash == hash && counter.Name.SequenceEqual(name))
                    {
                        counter.MaxCount++;
                        return;
                    }

                    if (counter.MaxCount < lowest.MaxCount)
                    {
                        lowest = ref counter;
                    }
                }

                _maxEvictedCount = lowest.MaxCount;
                var buffer = lowest.Buffer?.Length >= name.Length
                    ? lowest.Buffer
                    : new byte[Math.Max(MinBufferSizeBytes, BitOperations.RoundUpToPowerOf2((uint)name.Length))];
                name.CopyTo(buffer);
                lowest = new Counter
                {
                    Hash = hash,
                    Buffer = buffer,
                    NameLength = name.Length,
                    MaxCount = _maxEvictedCount + 1,
                    MaxError = _maxEvictedCount,
                };
            }
        }

        /// <summary>Adds the bucket's names to a list, and reports the highest count that a name without a counter can have.</summary>
        internal void CopyTo(List<HotItemResponse> items, out long maxEvictedCount)
        {
            lock (_lock)
            {
                maxEvictedCount = _maxEvictedCount;
                foreach (var counter in _counters.AsSpan())
                {
                    if (counter.MaxCount > 0)
                    {
                        items.Add(new(Encoding.UTF8.GetString(counter.Name), counter.MaxCount - counter.MaxError, counter.MaxError));
                    }
                }
            }
        }
    }

    private struct Counter
    {
        internal int Hash;
        internal byte[]? Buffer;
        internal int NameLength;
        internal long MaxCount;
        internal long MaxError;

        internal readonly ReadOnlySpan<byte> Name => Buffer.AsSpan(0, NameLength);
    }
}
