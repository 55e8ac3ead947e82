using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Adds an entry to the change log when a stored value expires, because expiry itself writes nothing. The queue holds one item per value.
/// <para>
/// Invariant: each stored value whose expiry has not been logged is either queued, or expires no earlier than the time from which its
/// partition's expiries may be missing (<see cref="_earliestUnloadedExpiryMsByPartition"/>), or is about to be found by a running scan. At
/// startup, and after the queue has overflowed, a scan of the partition loads what is missing. If expiries are skipped instead, the change
/// log is marked as having lost entries.
/// </para>
/// Times are cluster time, in milliseconds since 1970. Thread-safe.
/// </summary>
internal sealed class ExpiryQueue(PartitionSpace space, ChangeLog log, long maxSizeBytes)
{
    private const long NoMissingExpiry = long.MaxValue;

    private readonly Lock _lock = new();
    private readonly ExpirySet _items = new();
    private readonly List<ExpiryScan> _scans = [];

    // For each partition, a lower bound on the expiry times of the stored values that are not in the queue.
    private readonly long[] _earliestUnloadedExpiryMsByPartition = new long[space.Count];

    // Values that expire up to this time are not written to the change log: they were logged before a restart, or deliberately skipped.
    private long _ignoreExpiriesUpToMs;

    // The cluster time, in milliseconds since 1970, up to which the queued expiries have been processed.
    private long _processedUpToMs;
    private long _latestLoggedExpiryMs;
    private volatile bool _hasOverflowed;

    /// <summary>Whether expiries were dropped because the queue was full, and partition scans have not reloaded all of them yet.</summary>
    internal bool HasOverflowed => _hasOverflowed;

    /// <summary>
    /// The cluster time up to which all expiries have been written to the change log; 0 before <see cref="SkipExpiriesUpTo"/> is first
    /// called.
    /// </summary>
    internal long ExpiriesLoggedUpToMs
    {
        get
        {
            lock (_lock)
            {
                return Enumerable.Range(0, space.Count).Min(GetExpiriesLoggedUpToMs);
            }
        }
    }

    /// <summary>Updates the queue of upcoming expiries after a key's stored record has changed.</summary>
    /// <returns>The time up to which the key's expiries have been written to the change log; 0 if neither the old record nor the new one
    /// has an expiry.</returns>
    internal long OnRecordChanged(Key key, DottedVersionVectorSet before, DottedVersionVectorSet after)
    {
        if (before.EarliestExpiresAtMs == 0 && after.EarliestExpiresAtMs == 0)
        {
            return 0;
        }

        var partition = space.PartitionOf(key);
        lock (_lock)
        {
            var loggedUpToMs = GetExpiriesLoggedUpToMs(partition);
            foreach (var sibling in before.Siblings)
            {
                if (sibling.ExpiresAtMs > loggedUpToMs && !ContainsValueWithSameExpiry(after, sibling))
                {
                    _items.Remove(new(key, sibling), cancelIfAbsent: sibling.ExpiresAtMs < _earliestUnloadedExpiryMsByPartition[partition]);
                    EvictOverflow();
                }
            }

            foreach (var sibling in after.Siblings)
            {
                if (sibling.ExpiresAtMs > loggedUpToMs && !ContainsValueWithSameExpiry(before, sibling))
                {
                    _items.Add(new(key, sibling));
                    EvictOverflow();
                }
            }

            return loggedUpToMs;
        }
    }

    /// <summary>
    /// Schedules a scan of the key's partition after a write that may or may not have been stored. The scan finds the record's expiry times
    /// in the store, so watches get expiry events only if the write was stored.
    /// </summary>
    internal void ScheduleScanForExpiries(Key key, DottedVersionVectorSet record)
    {
        var partition = space.PartitionOf(key);
        lock (_lock)
        {
            var loggedUpToMs = GetExpiriesLoggedUpToMs(partition);
            foreach (var sibling in record.Siblings.Where(sibling => sibling.ExpiresAtMs > loggedUpToMs))
            {
                MarkExpiriesAsNotLoaded(partition, sibling.ExpiresAtMs);
            }
        }
    }

    /// <summary>
    /// Dequeues the expiries that are due by <paramref name="timeMs"/>, and adds them to the change log that watches read.
    /// </summary>
    /// <returns>False if <paramref name="limit"/> items were processed and more are due.</returns>
    internal bool PublishExpiriesDueBy(long timeMs, int limit)
    {
        lock (_lock)
        {
            for (var taken = 0; _items.HasItemExpiringBy(timeMs); taken++)
            {
                if (taken == limit)
                {
                    return false;
                }

                var item = _items.TakeEarliest();
                AppendExpiryToChangeLog(item);
            }

            _processedUpToMs = Math.Max(_processedUpToMs, timeMs);
            return true;
        }
    }

    /// <summary>Skips all expiries up to the given time: they will not be written to the change log.</summary>
    internal void SkipExpiriesUpTo(long timeMs)
    {
        lock (_lock)
        {
            _ignoreExpiriesUpToMs = timeMs;
        }
    }

    /// <summary>
    /// Rewinds the queue after the cluster time has jumped backward. Values that had already expired are then live again, so their expiry
    /// times must be reloaded from the store.
    /// </summary>
    internal void RewindTo(long nowMs)
    {
        lock (_lock)
        {
            if (nowMs >= Math.Max(_ignoreExpiriesUpToMs, _processedUpToMs))
            {
                return;
            }

            if (_latestLoggedExpiryMs > nowMs)
            {
                log.MarkEntriesLost();
                _latestLoggedExpiryMs = 0;
            }

            _ignoreExpiriesUpToMs = Math.Min(_ignoreExpiriesUpToMs, nowMs);
            _processedUpToMs = Math.Min(_processedUpToMs, nowMs);
            for (var partition = 0; partition < space.Count; partition++)
            {
                MarkExpiriesAsNotLoaded(partition, nowMs + 1);
            }
        }
    }

    /// <summary>
    /// Returns whether a partition must be scanned now, because one of its values may have expired without being in the queue.
    /// </summary>
    internal bool NeedsScan(int partition)
    {
        lock (_lock)
        {
            return _earliestUnloadedExpiryMsByPartition[partition] <= _processedUpToMs;
        }
    }

    /// <summary>Starts a scan that loads those expiry times of a partition's records that are missing from this queue.</summary>
    internal ExpiryScan BeginScan(int partition)
    {
        lock (_lock)
        {
            var scan = new ExpiryScan(this, partition, _earliestUnloadedExpiryMsByPartition[partition]);
            _scans.Add(scan);
            _earliestUnloadedExpiryMsByPartition[partition] = NoMissingExpiry;
            return scan;
        }
    }

    /// <summary>
    /// Queues an expiry that a partition scan has found. If it is already due, it is written to the change log directly, because a full
    /// queue could otherwise drop it on every scan.
    /// </summary>
    internal void AddScannedExpiry(ExpiryItem item)
    {
        lock (_lock)
        {
            if (item.ExpiresAtMs <= _processedUpToMs)
            {
                AppendExpiryToChangeLog(item);
                return;
            }

            _items.Add(item);
            EvictOverflow();
        }
    }

    /// <summary>
    /// Ends a partition scan. If the scan did not finish, the partition is marked as needing another, because some of its expiries may
    /// still be missing from the queue.
    /// </summary>
    internal void EndScan(ExpiryScan scan, bool isComplete)
    {
        lock (_lock)
        {
            _scans.Remove(scan);
            if (!isComplete)
            {
                MarkExpiriesAsNotLoaded(scan.Partition, scan.EarliestMissingExpiryMs);
            }

            if (_scans.Count == 0 && !_earliestUnloadedExpiryMsByPartition.AsSpan().ContainsAnyExcept(NoMissingExpiry))
            {
                _hasOverflowed = false;
            }
        }
    }

    // Siblings are equal if they have the same dot and expiry.
    private static bool ContainsValueWithSameExpiry(DottedVersionVectorSet record, Sibling value) => record.Siblings.Contains(value);

    private long GetExpiriesLoggedUpToMs(int partition)
    {
        var missingFromMs = _earliestUnloadedExpiryMsByPartition[partition];
        foreach (var scan in _scans)
        {
            if (scan.Partition == partition)
            {
                missingFromMs = Math.Min(missingFromMs, scan.EarliestMissingExpiryMs);
            }
        }

        return Math.Max(_ignoreExpiriesUpToMs, Math.Min(_processedUpToMs, missingFromMs - 1));
    }

    /// <summary>
    /// Drops the expiries that are furthest in the future until the queue fits its memory limit. A partition scan reloads them when they
    /// are due.
    /// </summary>
    private void EvictOverflow()
    {
        while (_items.SizeBytes > maxSizeBytes)
        {
            var latest = _items.TakeLatest();
            MarkExpiriesAsNotLoaded(space.PartitionOf(latest.Key), latest.ExpiresAtMs);
            _hasOverflowed = true;
        }
    }

    private void MarkExpiriesAsNotLoaded(int partition, long fromMs) =>
        _earliestUnloadedExpiryMsByPartition[partition] = Math.Min(_earliestUnloadedExpiryMsByPartition[partition], fromMs);

    private void AppendExpiryToChangeLog(ExpiryItem item)
    {
        if (!item.IsCancellation && item.ExpiresAtMs > _ignoreExpiriesUpToMs)
        {
            log.Add(item.Key, (ulong)item.ExpiresAtMs, ChangeTraits.WasLive | ChangeTraits.IsExpiry);
            _latestLoggedExpiryMs = Math.Max(_latestLoggedExpiryMs, item.ExpiresAtMs);
        }
    }
}
