using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// The changed keys that a watch stream has yet to read and report to its client. Each key is read and retried independently, so that none
/// blocks another. The change log position from which the client can resume does not advance past the oldest unprocessed key. The class
/// does no I/O; times are monotonic timestamps.
/// </summary>
internal sealed class PendingKeys
{
    private readonly Dictionary<Key, PendingKey> _waitingItemByKey = [];
    private readonly HashSet<Key> _keysBeingRead = [];
    private readonly Queue<PendingKey> _keysReadyToRead = new();
    private readonly Queue<PendingKey> _keysAwaitingRetry = new();
    private readonly Queue<ChangedKeyBatch> _keyBatches = new();
    private ChangedKeyBatch? _currentBatch;

    /// <summary>How many keys wait for a read.</summary>
    internal int Count => _waitingItemByKey.Count;

    /// <summary>Whether any key waits for a retry.</summary>
    internal bool HasKeysAwaitingRetry => _keysAwaitingRetry.Count > 0;

    /// <summary>
    /// The position from which a client can safely resume: just before the oldest log entry whose key has not been processed. Null if all
    /// keys have been processed.
    /// </summary>
    internal ChangePosition? ResumePosition => _keyBatches.TryPeek(out var oldest) ? oldest.StartPosition : null;

    /// <summary>
    /// Starts a new group of changed keys. <paramref name="startPosition"/> is the stream position just before their log entries. Until all
    /// keys of the group have been processed, clients are given no later position to resume from, so that they cannot miss one.
    /// </summary>
    internal void BeginBatch(ChangePosition startPosition) => _currentBatch = new(startPosition);

    internal void Add(Key key, PendingChange change)
    {
        if (_waitingItemByKey.GetValueOrDefault(key) is { } waiting)
        {
            waiting.Change = waiting.Change.Merge(change);
            return;
        }

        var round = _currentBatch ?? throw new InvalidOperationException("No round has begun.");
        if (round.UnprocessedKeyCount == 0)
        {
            _keyBatches.Enqueue(round);
        }

        round.UnprocessedKeyCount++;
        var item = new PendingKey(key, round) { Change = change };
        _waitingItemByKey.Add(key, item);

        // Only one read per key runs at a time. That keeps the key's events in order, and stops a hot key from occupying all reads.
        if (!_keysBeingRead.Contains(key))
        {
            _keysReadyToRead.Enqueue(item);
        }
    }

    /// <summary>
    /// Dequeues the next changed key whose state the stream must read. Afterwards, pass it to <see cref="Complete"/>, or to
    /// <see cref="Defer"/> to retry the read later.
    /// </summary>
    /// <param name="mayRetry">Whether a deferred key whose retry is due may be returned.</param>
    /// <returns>Null if no key is due.</returns>
    internal PendingKey? TakeNextDue(long now, bool mayRetry)
    {
        var queue = mayRetry && HasKeysAwaitingRetry && _keysAwaitingRetry.Peek().RetryAt <= now ? _keysAwaitingRetry : _keysReadyToRead;
        if (queue.Count == 0)
        {
            return null;
        }

        var item = queue.Dequeue();
        _waitingItemByKey.Remove(item.Key);
        _keysBeingRead.Add(item.Key);
        return item;
    }

    internal void Complete(PendingKey item)
    {
        _keysBeingRead.Remove(item.Key);
        CountKeyAsProcessed(item.Batch);
        if (_waitingItemByKey.GetValueOrDefault(item.Key) is { } next)
        {
            _keysReadyToRead.Enqueue(next);
        }
    }

    internal void Defer(PendingKey item, long now, long retryAt)
    {
        _keysBeingRead.Remove(item.Key);
        if (_waitingItemByKey.GetValueOrDefault(item.Key) is { } next)
        {
            // The key changed again while the failed read was in flight. Merge the new change into the item that will be retried. The item
            // keeps its own, earlier stream position, so that a client that resumes the stream misses neither change.
            item.Change = item.Change.Merge(next.Change);
            CountKeyAsProcessed(next.Batch);
        }

        item.FirstReadFailureAt ??= now;
        item.RetryAt = retryAt;
        _waitingItemByKey[item.Key] = item;
        _keysAwaitingRetry.Enqueue(item);
    }

    private void CountKeyAsProcessed(ChangedKeyBatch round)
    {
        round.UnprocessedKeyCount--;
        while (_keyBatches.TryPeek(out var oldest) && oldest.UnprocessedKeyCount == 0)
        {
            _keyBatches.Dequeue();
        }
    }

    internal sealed class PendingKey(Key key, ChangedKeyBatch round)
    {
        internal Key Key => key;

        internal PendingChange Change { get; set; }

        internal ChangedKeyBatch Batch => round;

        /// <summary>When a read of the key first failed; null if none has.</summary>
        internal long? FirstReadFailureAt { get; set; }

        internal long RetryAt { get; set; }
    }

    /// <summary>
    /// The changed keys that were queued together, with the stream position from before their log entries. The stream cannot report a later
    /// resume position until all of them have been processed.
    /// </summary>
    internal sealed class ChangedKeyBatch(ChangePosition before)
    {
        internal ChangePosition StartPosition => before;

        internal int UnprocessedKeyCount { get; set; }
    }
}
