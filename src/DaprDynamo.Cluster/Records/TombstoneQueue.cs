using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>The reason why a tombstone has not been reaped yet.</summary>
internal enum ReapDelayReason
{
    /// <summary>Its grace period has not elapsed, or reaping has not been attempted yet.</summary>
    GracePeriod,

    /// <summary>A member did not respond.</summary>
    MemberUnreachable,

    /// <summary>A replica stores a different version of the record.</summary>
    ReplicaDiffers,

    /// <summary>A member still has an undelivered hint, or an accepted but uncommitted Paxos proposal, for the key.</summary>
    HintPending,

    /// <summary>A member is reaping as many tombstones as it can, is waiting for anti-entropy, or has a busy or full store.</summary>
    MemberBusy,
}

/// <summary>
/// Schedules the tombstones and expiring records that this node must reap, by the end of their grace period. It holds only keys: the
/// reaper reads each record when it is due, because the key may have been written again.
/// <para>
/// The queue is bounded. For a partition whose tombstones do not fit, it remembers only the earliest due time, and the reaper then scans
/// that partition. Thread-safe.
/// </para>
/// </summary>
internal sealed class TombstoneQueue
{
    private const long NeverDueMs = long.MaxValue;

    private readonly TimeProvider _time;
    private readonly ClusterTime _clusterTime;
    private readonly PartitionSpace _space;
    private readonly CapacityLimits _limits;
    private readonly long _graceMs;
    private readonly long _startedAt;

    // The length of a time slot. The times at which tombstones become due for reaping are rounded up to whole slots, so that all keys of a
    // slot can share one packed array.
    private readonly long _slotLengthMs;
    private readonly SortedDictionary<(long Slot, ReapDelayReason Wait), PackedKeyQueue> _keysByDueSlot = [];
    private readonly Partition[] _partitions;

    // The keys for which a retry of reaping is queued. A key that was deleted several times has several queue entries, but needs only one
    // retry.
    private readonly HashSet<Key> _keysAwaitingRetry = [];
    private readonly Lock _lock = new();
    private int _count;
    private long _sizeBytes;

    internal TombstoneQueue(PartitionSpace space, TimeProvider time, ClusterTime clusterTime, long graceMs, CapacityLimits limits)
    {
        _space = space;
        _time = time;
        _clusterTime = clusterTime;
        _graceMs = graceMs;
        _limits = limits;
        _startedAt = time.GetTimestamp();
        _slotLengthMs = Math.Clamp(graceMs / 64, 1, 60_000);
        _partitions = [.. Enumerable.Range(0, space.Count).Select(_ => new Partition())];
    }

    /// <summary>The delay before a failed attempt to reap a tombstone is retried.</summary>
    internal TimeSpan RetryDelay => TimeSpan.FromMilliseconds(Math.Clamp(_graceMs / 10, 1_000, 10 * 60_000));

    /// <summary>Sets the partitions whose tombstones this node reaps. Tombstones of other partitions are not queued from then on.</summary>
    internal void SetOwnedPartitions(Func<int, bool> isOwned)
    {
        lock (_lock)
        {
            for (var number = 0; number < _partitions.Length; number++)
            {
                var partition = _partitions[number];
                if (isOwned(number) && !partition.IsOwnedByThisNode)
                {
                    // This node has just become responsible for reaping this partition's tombstones, so it has not queued them yet.
                    // Schedule a scan to find them.
                    partition.AreAllTombstonesQueued = false;
                    partition.ScanDueMs = NowMs;
                }

                partition.IsOwnedByThisNode = isOwned(number);
            }
        }
    }

    /// <summary>Queues a tombstone or an expiring record. It is due one grace period after its deletion or expiry.</summary>
    internal void Add(Key key, StoredRecord record)
    {
        var ageMs = record.Versions.IsLive ? AgeMs(record) : Math.Max(0, AgeMs(record));
        Add(key, _graceMs - ageMs, ReapDelayReason.GracePeriod);
    }

    /// <summary>
    /// Queues an updated record for reaping if it is a tombstone or its values will expire. A record whose TTL was only extended is not
    /// queued again: its existing queue entry comes due at the old time, and the reaper then queues it for the new time.
    /// </summary>
    internal void AddIfNewlyReapable(Key key, StoredRecord? before, StoredRecord after)
    {
        var isOnlyExtended = after.Versions.IsLive
            && before is { Versions: { IsLive: true, ExpiresAtMs: > 0 } }
            && before.Versions.ExpiresAtMs <= after.Versions.ExpiresAtMs;
        if (after.NeedsReaping && !isOnlyExtended)
        {
            Add(key, after);
        }
    }

    /// <summary>Queues a retry for a tombstone that could not be reaped.</summary>
    internal void ScheduleRetry(Key key, ReapDelayReason reason) => Add(key, (long)RetryDelay.TotalMilliseconds, reason);

    /// <summary>
    /// Returns whether a dequeued record's grace period has elapsed. The result is false if the key was deleted again, or its TTL was
    /// extended, after it was queued.
    /// </summary>
    internal bool IsDueForReaping(StoredRecord record)
    {
        var ageMs = AgeMs(record);
        var wasClockSetBack = ageMs < 0 && record.Versions.IsTombstone;
        return wasClockSetBack || ageMs >= _graceMs - _slotLengthMs;
    }

    /// <summary>Dequeues up to <paramref name="limit"/> keys that are due.</summary>
    internal List<Key> TakeDue(int limit)
    {
        var due = new List<Key>();
        lock (_lock)
        {
            while (due.Count < limit && _keysByDueSlot.Count > 0)
            {
                var (when, keys) = _keysByDueSlot.First();
                if (!IsSlotDue(when.Slot))
                {
                    break;
                }

                while (due.Count < limit && keys.Count > 0)
                {
                    var key = keys.Dequeue();
                    _sizeBytes -= key.Utf8.Length;
                    _count--;

                    // Determine whether this queue entry is a retry of a failed reaping attempt. While a key has a retry queued, its other
                    // entries are skipped.
                    var isRetry = when.Wait != ReapDelayReason.GracePeriod;
                    var awaitsRetry = _keysAwaitingRetry.Contains(key);
                    if (isRetry == awaitsRetry)
                    {
                        _keysAwaitingRetry.Remove(key);
                        due.Add(key);
                    }
                }

                if (keys.Count == 0)
                {
                    _keysByDueSlot.Remove(when);
                }
            }
        }

        return due;
    }

    /// <summary>
    /// Returns the partition whose scan is most overdue, and clears its scan request. A scan finds the due tombstones that are missing from
    /// this queue. If the queue is less than half full, it also resumes accepting that partition's tombstones.
    /// </summary>
    /// <returns>The partition; null if no scan is due.</returns>
    internal int? TakePartitionToScan()
    {
        lock (_lock)
        {
            var furthestBehind = _partitions.Index().MinBy(pair => pair.Item.ScanDueMs);
            if (furthestBehind.Item.ScanDueMs > NowMs)
            {
                return null;
            }

            furthestBehind.Item.AreAllTombstonesQueued = HasCapacity(usageMultiplier: 2);
            furthestBehind.Item.ScanDueMs = NeverDueMs;
            return furthestBehind.Index;
        }
    }

    /// <summary>
    /// Counts the queued tombstones whose reaping was delayed for the given reason: those that are due now, and those that are due later.
    /// </summary>
    internal (int Due, int Later) CountDelayedBy(ReapDelayReason reason)
    {
        lock (_lock)
        {
            var due = 0;
            var later = 0;
            foreach (var (when, keys) in _keysByDueSlot.Where(pair => pair.Key.Wait == reason))
            {
                if (IsSlotDue(when.Slot))
                {
                    due += keys.Count;
                }
                else
                {
                    later += keys.Count;
                }
            }

            return (due, later);
        }
    }

    // The monotonic time since this queue was created. Due times use it because the wall clock can be set while keys wait.
    private long NowMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    // Returns the time since the record's deletion, or since the expiry of its last value. A tombstone's age is negative if the wall clock
    // has been set back. Such a tombstone waits one full grace period in the queue, and counts as due when it is dequeued.
    private long AgeMs(StoredRecord record)
    {
        if (record.Versions.ExpiresAtMs == 0)
        {
            return _time.GetUtcNow().ToUnixTimeMilliseconds() - record.ChangedAtMs;
        }

        // Compute from the cluster time how long ago the value expired. While the cluster time is unknown, its estimate may be years
        // behind, so treat a negative age as 0. Otherwise reaping the record could be postponed far beyond the grace period.
        var now = _clusterTime.Read();
        var ageMs = now.UnixTimeMs - record.Versions.ExpiresAtMs;
        return now.IsKnown ? ageMs : Math.Max(0, ageMs);
    }

    private bool IsSlotDue(long slot) => slot * _slotLengthMs <= NowMs;

    /// <summary>
    /// Returns whether the queue's entry count and size in bytes, each multiplied by <paramref name="usageMultiplier"/>, are below their
    /// limits.
    /// </summary>
    private bool HasCapacity(int usageMultiplier) =>
        (long)_count * usageMultiplier < _limits.MaxQueuedTombstones && _sizeBytes * usageMultiplier < _limits.MaxTombstoneQueueSizeBytes;

    private void Add(Key key, long afterMs, ReapDelayReason reason)
    {
        var partition = _partitions[_space.PartitionOf(key)];
        lock (_lock)
        {
            if (!partition.IsOwnedByThisNode || (reason != ReapDelayReason.GracePeriod && _keysAwaitingRetry.Contains(key)))
            {
                return;
            }

            var dueMs = NowMs + Math.Max(0, afterMs);
            partition.AreAllTombstonesQueued &= HasCapacity(usageMultiplier: 1);
            if (!partition.AreAllTombstonesQueued)
            {
                // The queue is full, so schedule a scan of the partition to find this tombstone later. Run the scan somewhat after the
                // tombstone becomes due for reaping, so that one scan finds many due tombstones.
                partition.ScanDueMs = Math.Min(partition.ScanDueMs, dueMs + (long)RetryDelay.TotalMilliseconds);
                return;
            }

            var when = ((dueMs + _slotLengthMs - 1) / _slotLengthMs, reason);
            if (!_keysByDueSlot.TryGetValue(when, out var keys))
            {
                keys = new PackedKeyQueue();
                _keysByDueSlot.Add(when, keys);
            }

            keys.Enqueue(key);
            _sizeBytes += key.Utf8.Length;
            _count++;
            if (reason != ReapDelayReason.GracePeriod)
            {
                _keysAwaitingRetry.Add(key);
            }
        }
    }

    private sealed class Partition
    {
        public bool IsOwnedByThisNode { get; set; } = true;

        /// <summary>Whether all of the ring partition's tombstones are in the reaping queue. If not, a scan must find the others.</summary>
        public bool AreAllTombstonesQueued { get; set; } = true;

        /// <summary>When the partition must be scanned for tombstones that are not queued.</summary>
        public long ScanDueMs { get; set; } = NeverDueMs;
    }
}
