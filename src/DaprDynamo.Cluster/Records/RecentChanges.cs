using System.Collections;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Proves that a key's local state has not changed since some moment, in memory that does not grow with the rate of changes. Reaping needs
/// that proof, because a value that was still here a moment ago may be in a message now. Thread-safe.
/// <para>
/// Time is divided into periods. Each keeps the range of the <see cref="StoredRecord.ChangedAtMs"/> that it has written, so a record with
/// a time outside that range was not written in it, however wrong the wall clock is. Changes that leave no such time, such as the removal
/// of a hint, are rare, and set a bit for the key's hash. Both can only err towards "changed".
/// </para>
/// </summary>
/// <param name="periodLength">How much older than the given moment a change may be, and still count.</param>
internal sealed class RecentChanges(TimeProvider time, TimeSpan periodLength)
{
    private const int MaxPeriods = 64;
    private const int KeyBitCount = 1 << 16;

    private readonly Lock _lock = new();
    private readonly List<Period> _periods = [];
    private long _forgottenUpTo = long.MinValue;

    /// <summary>Call it before the change can be read. The change lasts until the result is disposed.</summary>
    /// <param name="changedAtMs">The time in the key's new record; null if the change leaves none.</param>
    internal Change Begin(Key key, long? changedAtMs = null)
    {
        lock (_lock)
        {
            var period = FindCurrentPeriod();
            period.Add(key, changedAtMs);
            period.ChangesInFlight++;
            return new(this, period);
        }
    }

    /// <param name="timestamp">The moment, by the monotonic clock of this process.</param>
    /// <param name="record">The key's current record; null for none.</param>
    /// <returns>False if the key may have changed.</returns>
    internal bool IsUnchangedSince(long timestamp, Key key, StoredRecord? record)
    {
        lock (_lock)
        {
            foreach (var period in _periods)
            {
                if ((period.ChangesInFlight > 0 || period.LastChangeEndedAt >= timestamp) && period.MayInclude(key, record))
                {
                    return false;
                }
            }

            return timestamp > _forgottenUpTo;
        }
    }

    /// <summary>Returns whether a change that leaves no record of the key may be in flight.</summary>
    internal bool IsChanging(Key key) => !IsUnchangedSince(long.MaxValue, key, record: null);

    private Period FindCurrentPeriod()
    {
        // With a change that a stalled disk has not finished, the oldest period must stay, and the newest grows longer instead.
        var canAdd = _periods.Count < MaxPeriods || _periods[0].ChangesInFlight == 0;
        if (_periods is [.., var newest] && (!canAdd || time.GetElapsedTime(newest.StartedAt) < periodLength))
        {
            return newest;
        }

        if (_periods.Count == MaxPeriods)
        {
            _forgottenUpTo = Math.Max(_forgottenUpTo, _periods[0].LastChangeEndedAt);
            _periods.RemoveAt(0);
        }

        _periods.Add(new(time.GetTimestamp()));
        return _periods[^1];
    }

    private void End(Period period)
    {
        lock (_lock)
        {
            period.ChangesInFlight--;
            period.LastChangeEndedAt = time.GetTimestamp();
        }
    }

    /// <summary>A change that the store has not finished. The default value stands for none.</summary>
    internal readonly struct Change(RecentChanges? owner, Period? period) : IDisposable
    {
        public void Dispose() => owner?.End(period!);
    }

    /// <summary>The changes that began within one <c>periodLength</c>.</summary>
    internal sealed class Period(long startedAt)
    {
        private long _earliestMs = long.MaxValue;
        private long _latestMs = long.MinValue;
        private BitArray? _keys;

        internal long StartedAt => startedAt;

        internal long LastChangeEndedAt { get; set; }

        internal int ChangesInFlight { get; set; }

        internal void Add(Key key, long? changedAtMs)
        {
            if (changedAtMs is { } atMs)
            {
                _earliestMs = Math.Min(_earliestMs, atMs);
                _latestMs = Math.Max(_latestMs, atMs);
                return;
            }

            _keys ??= new(KeyBitCount);
            _keys[BitOf(key)] = true;
        }

        internal bool MayInclude(Key key, StoredRecord? record) =>
            (record?.ChangedAtMs >= _earliestMs && record.ChangedAtMs <= _latestMs) || _keys?[BitOf(key)] == true;

        private static int BitOf(Key key) => (int)(key.RingPosition % KeyBitCount);
    }
}
