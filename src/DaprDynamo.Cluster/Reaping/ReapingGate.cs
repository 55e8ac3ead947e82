using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Holds back the reaping of a record until every member has received what this node stored when the record last changed. If an older
/// copy of this node's disk is restored afterwards, any one member can prove that the values which it lacks were deleted; see
/// <see cref="RememberedWatermarks.Received"/>. Regular anti-entropy normally opens the gate long before a grace period ends. Thread-safe.
/// </summary>
/// <param name="time">The wall clock by which records are stamped.</param>
/// <param name="maxWait">
/// After this wait, reaping proceeds without the proof, because anti-entropy may need the disk space that reaping frees. A restored node
/// then keeps its values.
/// </param>
internal sealed class ReapingGate(TimeProvider time, TimeSpan maxWait)
{
    private readonly Lock _lock = new();
    private (long ChangesBeforeMs, ulong Watermark)? _awaited;
    private long _openBeforeMs;
    private long _newestHeldMs = -1;
    private long _waitingSince;
    private ulong _ringEpoch;

    /// <summary>The watermark that the members should receive as soon as possible; 0 if no record is waiting.</summary>
    internal ulong UrgentWatermark
    {
        get
        {
            lock (_lock)
            {
                return IsWaiting && !HasTimedOut ? _awaited?.Watermark ?? 0 : 0;
            }
        }
    }

    private bool IsWaiting => _newestHeldMs >= _openBeforeMs;

    private bool HasTimedOut => time.GetElapsedTime(_waitingSince) >= maxWait;

    /// <summary>Opens the gate as far as the members have received, and chooses the next watermark to wait for.</summary>
    /// <param name="changesBeforeMs">The wall-clock time before which all changes are counted in the watermark.</param>
    /// <param name="watermark">This node's durable watermark.</param>
    /// <param name="receivedByAll">The lowest watermark that a member has received in the current ring.</param>
    /// <param name="ringEpoch">A new epoch closes the gate, because a purge may reject what was received in an earlier ring.</param>
    internal void Advance(long changesBeforeMs, ulong watermark, ulong receivedByAll, ulong ringEpoch)
    {
        lock (_lock)
        {
            if (ringEpoch != _ringEpoch)
            {
                // A wait in progress keeps its deadline, so that a series of ring changes cannot extend it.
                _newestHeldMs = IsWaiting ? _newestHeldMs : -1;
                _openBeforeMs = 0;
                _ringEpoch = ringEpoch;
            }

            // The wall clock may have been set back.
            _openBeforeMs = Math.Min(_openBeforeMs, changesBeforeMs);
            _newestHeldMs = Math.Min(_newestHeldMs, changesBeforeMs);

            // Keep the older target until it is reached. Under constant writes, the members never catch up with the newest watermark.
            _awaited ??= (changesBeforeMs, watermark);
            if (_awaited.Value.Watermark <= receivedByAll)
            {
                _openBeforeMs = Math.Max(_openBeforeMs, _awaited.Value.ChangesBeforeMs);
                _awaited = (changesBeforeMs, watermark);
                _waitingSince = time.GetTimestamp();
            }
        }
    }

    /// <summary>Asks to reap a record that last changed at a wall-clock time.</summary>
    /// <returns>False if the record must wait.</returns>
    internal bool TryPass(long changedAtMs)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_lock)
        {
            var wasClockSetBack = changedAtMs > nowMs;
            if (changedAtMs < _openBeforeMs || wasClockSetBack)
            {
                return true;
            }

            _waitingSince = IsWaiting ? _waitingSince : time.GetTimestamp();
            _newestHeldMs = Math.Max(_newestHeldMs, changedAtMs);
            if (HasTimedOut)
            {
                _openBeforeMs = nowMs + 1;
            }

            return changedAtMs < _openBeforeMs;
        }
    }
}
