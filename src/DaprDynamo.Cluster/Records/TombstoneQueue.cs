using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>What a tombstone waits for.</summary>
internal enum TombstoneWait
{
    /// <summary>Its grace.</summary>
    Grace,

    /// <summary>A member that did not answer.</summary>
    MemberAway,

    /// <summary>A replica that holds something else.</summary>
    ReplicaDiffers,

    /// <summary>A hint that is still to be handed over.</summary>
    HintPending,

    /// <summary>A member that guards as many keys as it can.</summary>
    MemberBusy,
}

/// <summary>
/// The tombstones that are this node's to reap, and the records whose values end, in the order in which they may go. Only a list of keys to look at: whether a key is
/// still deleted shows when its turn comes. Bounded: of partitions whose tombstones do not fit it only knows when one is due, and
/// they are looked through then. Safe to use from many threads.
/// </summary>
internal sealed class TombstoneQueue
{
    private const long Never = long.MaxValue;

    private readonly TimeProvider _time;
    private readonly ClusterTime _clusterTime;
    private readonly PartitionSpace _space;
    private readonly CapacityLimits _limits;
    private readonly long _graceMs;
    private readonly long _startedAt;

    // Those that become due within a short while wait together.
    private readonly long _slotMs;
    private readonly SortedDictionary<(long Slot, TombstoneWait Wait), PackedKeys> _slots = [];
    private readonly Partition[] _partitions;

    // A key that was deleted several times is in the list as often. What could not be reaped is tried again once for all of them.
    private readonly HashSet<Key> _toTryAgain = [];
    private readonly Lock _lock = new();
    private int _count;
    private long _sizeBytes;

    internal TombstoneQueue(PartitionSpace space, TimeProvider time, ClusterTime clusterTime, long graceMs, CapacityLimits limits)
    {
        (_space, _time, _clusterTime, _graceMs, _limits) = (space, time, clusterTime, graceMs, limits);
        (_startedAt, _slotMs) = (time.GetTimestamp(), Math.Clamp(graceMs / 64, 1, 60_000));
        _partitions = [.. Enumerable.Range(0, space.Count).Select(_ => new Partition())];
    }

    /// <summary>How long one that could not be reaped waits before it is tried again.</summary>
    internal TimeSpan TryAgainAfter => TimeSpan.FromMilliseconds(Math.Clamp(_graceMs / 10, 1_000, 10 * 60_000));

    /// <summary>Says which partitions' tombstones are this node's to reap. Those of the others are left to the others.</summary>
    internal void Serve(Func<int, bool> isOwn)
    {
        lock (_lock)
        {
            for (var number = 0; number < _partitions.Length; number++)
            {
                var partition = _partitions[number];
                if (isOwn(number) && !partition.IsOwn)
                {
                    // What others have reaped up to now was never listed here.
                    (partition.IsListed, partition.UnlistedDueMs) = (false, NowMs);
                }

                partition.IsOwn = isOwn(number);
            }
        }
    }

    /// <summary>Adds a tombstone, or a record whose values end, due when the grace after that is over.</summary>
    internal void Add(Key key, StoredRecord record) => Add(key, _graceMs - (record.Versions.IsLive ? AgeMs(record) : Math.Max(0, AgeMs(record))), TombstoneWait.Grace);

    /// <summary>
    /// Adds a record that has changed, if it is one that will go. One whose end was put off is in the list already: that it is not due shows when its
    /// turn comes, and it is added again.
    /// </summary>
    internal void AddChanged(Key key, StoredRecord? before, StoredRecord after)
    {
        if (after.WillGo && !(after.Versions.IsLive && before is { Versions: { IsLive: true, ExpiresAtMs: > 0 and var end } } && end <= after.Versions.ExpiresAtMs))
        {
            Add(key, after);
        }
    }

    /// <summary>Adds one that could not be reaped, to be tried again later.</summary>
    internal void AddAgain(Key key, TombstoneWait wait) => Add(key, (long)TryAgainAfter.TotalMilliseconds, wait);

    /// <summary>Whether the grace of a record is over whose turn has come; it is not when the key was written and deleted again since, or its end was put off.</summary>
    internal bool IsDue(StoredRecord record) => AgeMs(record) is var age && ((age < 0 && record.Versions.IsTombstone) || age >= _graceMs - _slotMs);

    /// <summary>Takes the keys whose time has come, at most so many.</summary>
    internal List<Key> TakeDue(int limit)
    {
        var due = new List<Key>();
        lock (_lock)
        {
            while (due.Count < limit && _slots.Count > 0 && _slots.First() is var (when, keys) && when.Slot * _slotMs <= NowMs)
            {
                while (due.Count < limit && keys.Count > 0)
                {
                    var key = keys.Take();
                    _sizeBytes -= key.Utf8.Length;
                    _count--;
                    if (when.Wait == TombstoneWait.Grace ? !_toTryAgain.Contains(key) : _toTryAgain.Remove(key))
                    {
                        due.Add(key);
                    }
                }

                if (keys.Count == 0)
                {
                    _slots.Remove(when);
                }
            }
        }

        return due;
    }

    /// <summary>
    /// A partition with a tombstone that is due and not listed, to be looked through now; null when there is none. When there is much room
    /// again its tombstones are listed from now on.
    /// </summary>
    internal int? TakeUnlisted()
    {
        lock (_lock)
        {
            var furthestBehind = _partitions.Index().MinBy(pair => pair.Item.UnlistedDueMs);
            if (furthestBehind.Item.UnlistedDueMs > NowMs)
            {
                return null;
            }

            (furthestBehind.Item.IsListed, furthestBehind.Item.UnlistedDueMs) = (HasRoom(2), Never);
            return furthestBehind.Index;
        }
    }

    /// <summary>How many wait for something, those that are due and those that are not.</summary>
    internal (int Due, int Later) CountOf(TombstoneWait wait)
    {
        lock (_lock)
        {
            var (due, later) = (0, 0);
            foreach (var (when, keys) in _slots.Where(pair => pair.Key.Wait == wait))
            {
                (due, later) = when.Slot * _slotMs <= NowMs ? (due + keys.Count, later) : (due, later + keys.Count);
            }

            return (due, later);
        }
    }

    // Not the wall clock: it may be set while they wait.
    private long NowMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    // Below 0 when the wall clock was set back since: such a record counts as changed now when it is listed, and as old when its turn comes.
    // A record with values is as old as the end of the last of them.
    private long AgeMs(StoredRecord record)
    {
        if (record.Versions.ExpiresAtMs == 0)
        {
            return _time.GetUtcNow().ToUnixTimeMilliseconds() - record.ChangedAtMs;
        }

        // An unconfirmed time may be years behind, and must not postpone the next check by more than the grace period.
        var now = _clusterTime.Read();
        var ageMs = now.Ms - record.Versions.ExpiresAtMs;
        return now.IsKnown ? ageMs : Math.Max(0, ageMs);
    }

    private bool HasRoom(int factor) =>
        (long)_count * factor < _limits.WaitingTombstones && _sizeBytes * factor < _limits.WaitingTombstonesSizeBytes;

    private void Add(Key key, long afterMs, TombstoneWait wait)
    {
        var partition = _partitions[_space.PartitionOf(key)];
        lock (_lock)
        {
            if (!partition.IsOwn || (wait != TombstoneWait.Grace && _toTryAgain.Contains(key)))
            {
                return;
            }

            var dueMs = NowMs + Math.Max(0, afterMs);
            partition.IsListed &= HasRoom(1);
            if (!partition.IsListed)
            {
                // Some time later, so that many are found at once.
                partition.UnlistedDueMs = Math.Min(partition.UnlistedDueMs, dueMs + (long)TryAgainAfter.TotalMilliseconds);
                return;
            }

            var when = ((dueMs + _slotMs - 1) / _slotMs, wait);
            if (!_slots.TryGetValue(when, out var keys))
            {
                _slots.Add(when, keys = new PackedKeys());
            }

            keys.Add(key);
            _sizeBytes += key.Utf8.Length;
            _count++;
            if (wait != TombstoneWait.Grace)
            {
                _toTryAgain.Add(key);
            }
        }
    }

    private sealed class Partition
    {
        public bool IsOwn { get; set; } = true;

        /// <summary>Whether each of its tombstones is in the list.</summary>
        public bool IsListed { get; set; } = true;

        /// <summary>When the first is due that is not in the list.</summary>
        public long UnlistedDueMs { get; set; } = Never;
    }
}
