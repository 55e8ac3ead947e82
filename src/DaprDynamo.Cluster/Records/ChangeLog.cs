using System.Buffers;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The keys that have recently changed on this node, numbered from 1 in the order in which the changes became durable. The log is in
/// memory and bounded by size and age. It is written even if this node has no watches, because streams on all nodes read it.
/// Thread-safe.
/// </summary>
internal sealed class ChangeLog(TimeProvider time, WatchLimits limits)
{
    // The log is stored in chunks of this size, which is below the threshold of the large object heap. The first chunk is smaller, so that
    // an idle node uses little memory.
    private const int ChunkSizeBytes = 64 * 1024;
    private const int FirstChunkSizeBytes = 2 * 1024;
    private const int MinChunks = 4;

    // The maximum number of log bytes that one read scans. It bounds the duration of a read whose prefix matches few entries.
    private const int MaxScannedSizeBytes = 2 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly List<Chunk> _chunks = [];
    private List<AsyncAutoResetEvent>? _waitingReaders;
    private long _sizeBytes;
    private long _lastEntryNumber;

    /// <summary>The sequence number of the latest entry in the change log; 0 if there is none.</summary>
    internal long LastEntryNumber => Volatile.Read(ref _lastEntryNumber);

    /// <summary>Appends an entry. The parameters are those of <see cref="PackedChange"/>.</summary>
    internal void Add(Key key, ulong digest, ChangeTraits traits)
    {
        lock (_lock)
        {
            var sizeBytes = PackedChange.SizeOf(key);
            var chunk = _chunks.Count > 0 && _chunks[^1].HasSpaceFor(sizeBytes) ? _chunks[^1] : BeginChunk(sizeBytes);
            PackedChange.Write(chunk.Bytes.AsSpan(chunk.EndOffset), key, digest, traits);
            chunk.EndOffset += sizeBytes;
            _lastEntryNumber++;
            chunk.LastEntryNumber = _lastEntryNumber;
        }

        WakeReaders();
    }

    /// <summary>
    /// Records that some key changes were not logged. The log is cleared, and every read from an earlier position reports missing entries.
    /// </summary>
    internal void MarkEntriesLost() => ClearAndRenumber(static last => last + 1);

    /// <summary>Fills a new log with the entries that <see cref="ReadNewestEntries"/> returned in an earlier run of the process.</summary>
    /// <exception cref="InvalidDataException">The entries are malformed.</exception>
    internal void Restore(long after, ReadOnlySpan<byte> entries)
    {
        ClearAndRenumber(_ => after);
        while (PackedChange.TryRead(ref entries, out var change))
        {
            Add(Key.FromUtf8(change.Key), change.RecordDigestOrExpiryMs, change.Flags);
        }
    }

    /// <summary>
    /// Returns the newest entries that together fit in the given number of bytes, and the sequence number of the entry just before them.
    /// </summary>
    internal (long After, byte[] Entries) ReadNewestEntries(int maxSizeBytes)
    {
        lock (_lock)
        {
            var first = _chunks.Count;
            for (var sizeBytes = 0; first > 0 && sizeBytes + _chunks[first - 1].EndOffset <= maxSizeBytes; first--)
            {
                sizeBytes += _chunks[first - 1].EndOffset;
            }

            var entries = new ArrayBufferWriter<byte>();
            _chunks[first..].ForEach(chunk => entries.Write(chunk.Bytes.AsSpan(0, chunk.EndOffset)));
            return (first < _chunks.Count ? _chunks[first].FirstEntryNumber - 1 : _lastEntryNumber, entries.WrittenSpan.ToArray());
        }
    }

    /// <summary>Completes when the log has an entry newer than entry number <paramref name="after"/>, or the timeout has elapsed.</summary>
    internal async Task WaitAsync(long after, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var waiter = new AsyncAutoResetEvent();
        lock (_lock)
        {
            if (_lastEntryNumber != after)
            {
                return;
            }

            _waitingReaders ??= [];
            _waitingReaders.Add(waiter);
        }

        try
        {
            await waiter.WaitAsync(timeout, time, cancellationToken);
        }
        finally
        {
            lock (_lock)
            {
                _waitingReaders?.Remove(waiter);
            }
        }
    }

    /// <summary>Reads one page of entries.</summary>
    /// <param name="after">The number of the last entry that the reader has.</param>
    /// <param name="prefix">The prefix of the keys to return; empty for all.</param>
    /// <param name="maxSizeBytes">The page ends with the entry that reaches this size.</param>
    internal LoggedChanges Read(long after, ReadOnlySpan<byte> prefix, int maxSizeBytes)
    {
        // Only take a snapshot of the chunks under the lock. Entries are immutable, so they are parsed outside it.
        List<(Chunk Chunk, int End)> chunks;
        long last;
        lock (_lock)
        {
            chunks = [.. _chunks.Where(chunk => chunk.LastEntryNumber > after).Select(static chunk => (chunk, chunk.EndOffset))];
            last = _lastEntryNumber;
        }

        var isMissing = (chunks.Count == 0 ? last : chunks[0].Chunk.FirstEntryNumber - 1) > after;
        var found = new ArrayBufferWriter<byte>();
        var scannedSizeBytes = 0;
        foreach (var (chunk, end) in chunks)
        {
            var number = chunk.FirstEntryNumber;
            ReadOnlySpan<byte> remaining = chunk.Bytes.AsSpan(0, end);
            for (var before = remaining; PackedChange.TryRead(ref remaining, out var change); before = remaining, number++)
            {
                if (number <= after)
                {
                    continue;
                }

                if (change.Key.StartsWith(prefix))
                {
                    found.Write(before[..^remaining.Length]);
                }

                scannedSizeBytes += before.Length - remaining.Length;
                if (found.WrittenCount >= maxSizeBytes || scannedSizeBytes >= MaxScannedSizeBytes)
                {
                    return new(found.WrittenMemory, number, isMissing, HasMore: number < last);
                }
            }
        }

        return new(found.WrittenMemory, last, isMissing, HasMore: false);
    }

    private void ClearAndRenumber(Func<long, long> lastOf)
    {
        lock (_lock)
        {
            _chunks.Clear();
            _sizeBytes = 0;
            _lastEntryNumber = lastOf(_lastEntryNumber);
        }

        WakeReaders();
    }

    private void WakeReaders()
    {
        if (Volatile.Read(ref _waitingReaders) is null)
        {
            return;
        }

        List<AsyncAutoResetEvent>? waiting;
        lock (_lock)
        {
            waiting = _waitingReaders;
            _waitingReaders = null;
        }

        waiting?.ForEach(static waiter => waiter.Raise());
    }

    private Chunk BeginChunk(int entrySizeBytes)
    {
        var now = time.GetTimestamp();
        var sizeBytes = (int)Math.Min(limits.LogSizeBytes / MinChunks, _chunks.Count == 0 ? FirstChunkSizeBytes : ChunkSizeBytes);
        var chunk = new Chunk(_lastEntryNumber + 1, new byte[Math.Max(entrySizeBytes, sizeBytes)], now);
        _chunks.Add(chunk);
        _sizeBytes += chunk.Bytes.Length;

        // Drop the oldest chunks while the log is too large, or they are past the retention time. A chunk's age is taken from the creation
        // of the next chunk, because all its entries are older than that.
        var truncated = 0;
        while (truncated < _chunks.Count - 1 && (_sizeBytes > limits.LogSizeBytes || IsPastRetention(_chunks[truncated + 1])))
        {
            _sizeBytes -= _chunks[truncated].Bytes.Length;
            truncated++;
        }

        _chunks.RemoveRange(0, truncated);
        return chunk;

        bool IsPastRetention(Chunk next) => time.GetElapsedTime(next.CreatedAt, now).TotalMilliseconds > limits.LogRetentionMs;
    }

    private sealed class Chunk(long first, byte[] bytes, long createdAt)
    {
        internal long FirstEntryNumber => first;

        internal byte[] Bytes => bytes;

        internal long CreatedAt => createdAt;

        internal long LastEntryNumber { get; set; } = first - 1;

        internal int EndOffset { get; set; }

        internal bool HasSpaceFor(int sizeBytes) => bytes.Length - EndOffset >= sizeBytes;
    }
}

/// <summary>One page of a change log.</summary>
/// <param name="Changes">The entries, as consecutive <see cref="PackedChange"/> values.</param>
/// <param name="LastScannedEntry">The number of the last entry that was scanned.</param>
/// <param name="WasLogTruncated">Whether some of the requested entries are no longer retained.</param>
/// <param name="HasMore">Whether there is another page.</param>
internal readonly record struct LoggedChanges(ReadOnlyMemory<byte> Changes, long LastScannedEntry, bool WasLogTruncated, bool HasMore);
