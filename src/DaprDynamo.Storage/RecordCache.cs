using DaprDynamo.Core.Caching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>
/// A thread-safe cache of committed records and Paxos registers. It also caches the fact that a key has no record or no register. Small
/// ones are held as bytes, and decoded for each reader; see <see cref="PackedCache"/>.
/// <para>
/// While the cache is less than half full, it admits every small value that is read or written. Otherwise a key is admitted only when a
/// read misses it for the second time. Imports, backups and other scans use each key once, so they do not evict the keys that are in use.
/// Registers are always admitted, because every Paxos phase needs the key again.
/// </para>
/// <para>
/// A commit reaches the write-ahead log or the database before the cache. In between, reads must not go back from the new state to the old
/// one, or combine the new register with the old record. From <see cref="BeginCommit"/> on, the key's entry therefore takes no offers, and
/// a reader prefers that entry to what it has read elsewhere.
/// </para>
/// </summary>
/// <param name="maxSizeBytes">The estimated memory limit, in bytes; 0 disables the cache.</param>
internal sealed class RecordCache(long maxSizeBytes)
{
    private const int ShardCount = 16;

    // Writes are counted per group of keys. With one count per shard, most reads from disk would look stale on a busy node.
    private const int WriteCountsPerShard = 256;

    // The estimated size of the objects that hold a large record and its register, without their bytes.
    private const int ObjectsSizeBytes = 900;

    // The size of an entry with a short key and a value of about 100 bytes.
    private const int TypicalEntrySizeBytes = 300;

    private readonly Shard[] _shards = [.. Enumerable.Range(0, ShardCount).Select(_ => new Shard(maxSizeBytes / ShardCount))];

    /// <summary>The number of lookups that have found what they wanted.</summary>
    public long HitCount => SumOverShards(static shard => shard.HitCount);

    /// <summary>The memory in use, in bytes.</summary>
    public long SizeBytes => SumOverShards(static shard => shard.SizeBytes);

    /// <summary>Looks up a key's committed record or Paxos register in the cache.</summary>
    /// <param name="wanted">The parts to return. The others may be unknown in the result, even if they are cached.</param>
    /// <param name="writeCount">The number of writes to the key's group so far. After a miss, pass it to
    /// <see cref="Offer"/> with the state read from disk, so that a concurrent write is detected.</param>
    public CachedKeyState Find(Key key, KeyParts wanted, out long writeCount)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            writeCount = shard.WriteCountOf(key);
            var state = shard.Find(key, wanted);
            shard.HitCount += (wanted == KeyParts.Register ? state.IsRegisterCached : state.IsRecordCached) ? 1 : 0;
            return state;
        }
    }

    /// <summary>
    /// Caches a key's state that was read after a miss, if the key is cached already or is admitted. Caches nothing if the state may be
    /// stale: while the key is being committed, or if its group has been written since <see cref="Find"/> returned
    /// <paramref name="writeCount"/>.
    /// </summary>
    /// <returns>The state that the reader must use: what is cached by now, completed with <paramref name="read"/>.</returns>
    public CachedKeyState Offer(Key key, CachedKeyState read, long writeCount)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            var isAdmitted = shard.HasFreeSpaceFor(read) || shard.Misses.Add(key);
            var cached = shard.Find(key, KeyParts.Both);
            var state = cached.OverlayOn(read);
            var isCurrent = shard.WriteCountOf(key) == writeCount && !shard.CommittingKeys.Contains(key);
            if (isCurrent && (isAdmitted || cached.IsRecordCached || state.IsRegisterCached))
            {
                shard.Overlay(key, read.Without(cached));
            }

            return state;
        }
    }

    /// <summary>Caches a key's committed state, even on the key's first use. Only the thread that commits may call it.</summary>
    public void Add(Key key, CachedKeyState committed)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            shard.Overlay(key, committed);
        }
    }

    /// <summary>
    /// Announces a write before it becomes visible in the write-ahead log or the database. Follow it with <see cref="OnCommitted"/> or
    /// <see cref="OnCommitFailed"/>.
    /// </summary>
    public void BeginCommit(Key key, CachedKeyState written)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            shard.CommittingKeys.Add(key);
            if (written.IsRegisterCached && !shard.Find(key, KeyParts.Register).IsRegisterCached)
            {
                // Drop the cached record, because a reader would combine it with the new register from the log or the database.
                shard.Remove(key);
            }
        }
    }

    /// <summary>Ends a write that has changed nothing.</summary>
    public void OnCommitFailed(Key key)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            shard.CommittingKeys.Remove(key);
        }
    }

    /// <summary>
    /// Applies a committed write, if the key is cached or admitted. Call it before the write is acknowledged, so that later reads see it.
    /// </summary>
    public void OnCommitted(Key key, CachedKeyState written)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            shard.CommittingKeys.Remove(key);
            shard.WriteCountOf(key)++;
            if (!shard.HasFreeSpaceFor(written) && !shard.Contains(key))
            {
                return;
            }

            shard.Overlay(key, written);
            if (written is { Record: null, Register: null } && shard.Find(key, KeyParts.Both) is { Record: null, Register: null })
            {
                // Keys that come and go, such as sessions and locks, would otherwise fill the whole cache.
                shard.Remove(key);
            }
        }
    }

    /// <summary>Drops all entries, and rejects the offers of reads in progress. Only the thread that commits may call it.</summary>
    public void Clear()
    {
        foreach (var shard in _shards)
        {
            lock (shard)
            {
                shard.Clear();
            }
        }
    }

    private Shard ShardOf(Key key) => _shards[(int)(key.RingPosition % ShardCount)];

    private long SumOverShards(Func<Shard, long> read) => _shards.Sum(shard =>
    {
        lock (shard)
        {
            return read(shard);
        }
    });

    /// <summary>The keys that share a lock.</summary>
    private sealed class Shard(long maxSizeBytes)
    {
        private readonly long[] _writeCounts = new long[WriteCountsPerShard];
        private readonly byte[] _buffer = new byte[PackedCache.MaxValueSizeBytes];
        private PackedCache _entries = new(maxSizeBytes);

        public long HitCount { get; set; }

        public long SizeBytes => _entries.SizeBytes;

        /// <summary>The keys of the commit that is in progress.</summary>
        public HashSet<Key> CommittingKeys { get; } = [];

        /// <summary>Remembers about as many keys as the shard can hold. It is created late, so that an idle node stays small.</summary>
        public RecentMisses Misses => field ??= new((int)Math.Clamp(maxSizeBytes / TypicalEntrySizeBytes, 1, int.MaxValue / 2));

        public ref long WriteCountOf(Key key) => ref _writeCounts[key.RingPosition / ShardCount % WriteCountsPerShard];

        public bool HasFreeSpaceFor(CachedKeyState state) =>
            state is { HasValue: true, SizeBytes: < PackedCache.MaxValueSizeBytes / 2 } && SizeBytes < maxSizeBytes / 2;

        public bool Contains(Key key) => _entries.TryGet(key, out _, out _);

        public CachedKeyState Find(Key key, KeyParts wanted) => _entries.TryGet(key, out var bytes, out var attachment)
            ? attachment as CachedKeyState? ?? PackedKeyState.Read(bytes, wanted)
            : default;

        /// <summary>Replaces the parts that a state knows. A large one stays an object, so that its readers share the values.</summary>
        public void Overlay(Key key, CachedKeyState newer)
        {
            _ = _entries.TryGet(key, out var olderBytes, out var attachment);
            var state = newer.OverlayOn(attachment as CachedKeyState? ?? default);
            if (PackedKeyState.TryWrite(state, olderBytes, _buffer) is { } sizeBytes)
            {
                _ = _entries.TrySet(key, _buffer.AsSpan(0, sizeBytes));
                return;
            }

            var large = state.OverlayOn(Find(key, KeyParts.Both));
            _ = _entries.TrySet(key, [], (large, ObjectsSizeBytes + large.SizeBytes));
        }

        public void Remove(Key key) => _entries.Remove(key);

        public void Clear()
        {
            foreach (ref var count in _writeCounts.AsSpan())
            {
                count++;
            }

            _entries = new(maxSizeBytes);
        }
    }
}
