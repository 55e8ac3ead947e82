using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Adds an entry to the change log when a stored value expires, because expiry itself writes nothing. It follows the store's index of
/// expiries with one cursor per partition, and reads a partition only when one of its values may be due. Times are cluster time, in
/// milliseconds since 1970. The methods that move the cursors must not run concurrently; the others are thread-safe.
/// </summary>
internal sealed class ExpiryLogger(PartitionSpace space, ChangeLog log, Func<DueQuery, CancellationToken, IAsyncEnumerable<DuePage>> read)
{
    private readonly Lock _lock = new();
    private readonly long[] _loggedUpToMs = new long[space.Count];

    // For each partition, a lower bound on the stored expiries that are not logged yet.
    private readonly long[] _nextExpiryMs = new long[space.Count];
    private long _latestLoggedExpiryMs;

    /// <summary>The time up to which all expiries are logged or skipped; 0 before the first call of <see cref="SkipUpTo"/>.</summary>
    internal long LoggedUpToMs => Enumerable.Range(0, space.Count).Min(GetLoggedUpToMs);

    internal long GetLoggedUpToMs(int partition) => Volatile.Read(ref _loggedUpToMs[partition]);

    /// <summary>Must be called after a record has been stored, or may have been.</summary>
    internal void OnRecordStored(Key key, StoredRecord? record)
    {
        if (record?.Versions.EarliestExpiresAtMs is > 0 and var expiresAtMs)
        {
            LowerNextExpiry(space.PartitionOf(key), expiresAtMs);
        }
    }

    internal void SkipUpTo(long timeMs)
    {
        for (var partition = 0; partition < space.Count; partition++)
        {
            Volatile.Write(ref _loggedUpToMs[partition], timeMs);
        }
    }

    /// <summary>Moves the cursors back if the cluster time has jumped backward, because expired values are then live again.</summary>
    internal void RewindTo(long nowMs)
    {
        if (_latestLoggedExpiryMs > nowMs)
        {
            log.MarkEntriesLost();
            _latestLoggedExpiryMs = 0;
        }

        foreach (var partition in Enumerable.Range(0, space.Count).Where(partition => GetLoggedUpToMs(partition) > nowMs))
        {
            Volatile.Write(ref _loggedUpToMs[partition], nowMs);
            LowerNextExpiry(partition, nowMs);
        }
    }

    /// <summary>Logs a partition's expiries up to a time.</summary>
    /// <exception cref="StoreException">The index cannot be read. The next call repeats the work.</exception>
    internal async ValueTask LogUpToAsync(int partition, long timeMs, CancellationToken stopping)
    {
        var isDue = TakeIfDue(partition, timeMs);
        if (isDue)
        {
            var nextMs = 0L;
            try
            {
                nextMs = await LogFromIndexAsync(new(partition, DueKind.Expiry, GetLoggedUpToMs(partition) + 1, timeMs), stopping);
            }
            finally
            {
                LowerNextExpiry(partition, nextMs);
            }
        }

        Volatile.Write(ref _loggedUpToMs[partition], Math.Max(GetLoggedUpToMs(partition), timeMs));
    }

    /// <returns>A lower bound on the next expiry.</returns>
    private async Task<long> LogFromIndexAsync(DueQuery query, CancellationToken stopping)
    {
        var nextMs = 0L;
        await foreach (var page in read(query, stopping))
        {
            foreach (var expiry in page.Keys)
            {
                var extent = expiry.EndsRecord ? ChangeTraits.None : ChangeTraits.IsPartialExpiry;
                log.Add(expiry.Key, (ulong)expiry.AtMs, ChangeTraits.WasLive | ChangeTraits.IsExpiry | extent);
                _latestLoggedExpiryMs = Math.Max(_latestLoggedExpiryMs, expiry.AtMs);
            }

            nextMs = page.NextAtMs;
        }

        return nextMs;
    }

    // Clears the bound before the index is read, so that a concurrent write, which the read may miss, lowers it again.
    private bool TakeIfDue(int partition, long timeMs)
    {
        lock (_lock)
        {
            if (_nextExpiryMs[partition] > timeMs)
            {
                return false;
            }

            _nextExpiryMs[partition] = long.MaxValue;
            return true;
        }
    }

    private void LowerNextExpiry(int partition, long timeMs)
    {
        lock (_lock)
        {
            _nextExpiryMs[partition] = Math.Min(_nextExpiryMs[partition], timeMs);
        }
    }
}
