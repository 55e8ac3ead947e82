using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>
/// A thread-safe cache of committed records and Paxos registers, with approximate LRU eviction. It also caches the fact that a key has no
/// record or no register.
/// <para>
/// A key is admitted only when a read misses it for the second time. Imports, backups and other scans use each key once, so they
/// neither evict the keys that are in use nor leave objects that only a full garbage collection can free. Registers are the
/// exception, because every Paxos phase needs the key again.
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

    // The estimated overhead of the objects that hold a key and its values.
    private const int RecordOverheadSizeBytes = 600;

    // The estimated overhead of a Paxos register: the objects that hold it, and its decoded form with one receipt.
    private const int RegisterOverheadSizeBytes = 300;

    private readonly Shard[] _shards = [.. Enumerable.Range(0, ShardCount).Select(_ => new Shard(maxSizeBytes / ShardCount / 2))];

    /// <summary>Looks up a key's committed record and Paxos register in the cache.</summary>
    /// <param name="writeCount">The number of writes to the key's group so far. After a miss, pass it to
    /// <see cref="Offer"/> with the state read from disk, so that a concurrent write is detected.</param>
    public CachedKeyState Find(Key key, out long writeCount)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            writeCount = shard.WriteCountOf(key);
            return shard.Find(key);
        }
    }

    /// <summary>
    /// Caches a key's state that was read after a miss, if the key is cached already, has missed recently or has a register. Caches nothing
    /// if the state may be stale: while the key is being committed, or if its group has been written since <see cref="Find"/>
    /// returned <paramref name="writeCount"/>.
    /// </summary>
    /// <returns>The state that the reader must use: what is cached by now, completed with <paramref name="read"/>.</returns>
    public CachedKeyState Offer(Key key, CachedKeyState read, long writeCount)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            var isRepeatedMiss = shard.Misses.Add(key);
            var cached = shard.Find(key);
            var state = cached.OverlayOn(read);
            var isCurrent = shard.WriteCountOf(key) == writeCount && !shard.CommittingKeys.Contains(key);
            if (isCurrent && (isRepeatedMiss || cached.IsRecordCached || state.IsRegisterCached))
            {
                shard.Set(key, state);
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
            shard.Set(key, committed);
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
            if (written.IsRegisterCached && !shard.Find(key).IsRegisterCached)
            {
                // Drop the cached record, because a reader would combine it with the new register from the log or the database.
                shard.Take(key);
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
    /// Applies a committed write to the key's entry, if it has one. Call it before the write is acknowledged, so that later reads see it.
    /// </summary>
    public void OnCommitted(Key key, CachedKeyState written)
    {
        var shard = ShardOf(key);
        lock (shard)
        {
            shard.CommittingKeys.Remove(key);
            shard.WriteCountOf(key)++;
            if (shard.Contains(key))
            {
                shard.Set(key, written);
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

    /// <summary>
    /// One shard of the cache, which approximates LRU with two dictionaries, young and old. An entry moves to the young one when it is
    /// used. When the young one is full, it becomes the old one, and the previous old one is dropped.
    /// </summary>
    private sealed class Shard(long halfSizeBytes)
    {
        private readonly long[] _writeCounts = new long[WriteCountsPerShard];
        private Dictionary<Key, CachedKeyState> _youngGeneration = [];
        private Dictionary<Key, CachedKeyState> _oldGeneration = [];
        private long _youngGenerationSizeBytes;

        /// <summary>The keys of the commit that is in progress.</summary>
        public HashSet<Key> CommittingKeys { get; } = [];

        /// <summary>Remembers about as many keys as the shard can hold.</summary>
        public RecentMisses Misses { get; } = new((int)Math.Clamp(2 * halfSizeBytes / RecordOverheadSizeBytes, 1, int.MaxValue / 2));

        public ref long WriteCountOf(Key key) => ref _writeCounts[key.RingPosition / ShardCount % WriteCountsPerShard];

        public bool Contains(Key key) => _youngGeneration.ContainsKey(key) || _oldGeneration.ContainsKey(key);

        public CachedKeyState Find(Key key)
        {
            if (_youngGeneration.TryGetValue(key, out var state))
            {
                return state;
            }

            if (_oldGeneration.TryGetValue(key, out state))
            {
                Set(key, state);
            }

            return state;
        }

        public void Clear()
        {
            foreach (ref var count in _writeCounts.AsSpan())
            {
                count++;
            }

            _youngGeneration = [];
            _oldGeneration = [];
            _youngGenerationSizeBytes = 0;
        }

        public void Set(Key key, CachedKeyState newer)
        {
            var state = newer.OverlayOn(Take(key));
            var sizeBytes = SizeBytesOf(key, state);
            if (sizeBytes > halfSizeBytes)
            {
                return;
            }

            _youngGenerationSizeBytes += sizeBytes;
            _youngGeneration.Add(key, state);
            if (_youngGenerationSizeBytes > halfSizeBytes)
            {
                _oldGeneration = _youngGeneration;
                _youngGeneration = [];
                _youngGenerationSizeBytes = 0;
            }
        }

        /// <summary>Removes a key's entry and returns it; the default if there is none.</summary>
        public CachedKeyState Take(Key key)
        {
            var wasYoung = _youngGeneration.Remove(key, out var state);
            if (wasYoung)
            {
                _youngGenerationSizeBytes -= SizeBytesOf(key, state);
            }
            else
            {
                _oldGeneration.Remove(key, out state);
            }

            return state;
        }

        private static long SizeBytesOf(Key key, CachedKeyState state) =>
            RecordOverheadSizeBytes + (state.Register is null ? 0 : RegisterOverheadSizeBytes) + key.Utf8.Length + state.SizeBytes;
    }
}
